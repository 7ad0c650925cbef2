#!/bin/sh
# Print the Debian packages of tests/packages.txt that this machine still wants, one a line: for `make deps`.
#
#     packages.sh [TIER]
set -eu
cd "$(dirname "$0")"
while read -r tier package command; do
	case $tier in '' | '#'*) continue ;; esac
	[ "$tier" = "${1:-$tier}" ] || continue
	if [ -n "${command:-}" ] && command -v "$command" >/dev/null 2>&1; then
		continue
	fi
	printf '%s\n' "$package"
done <packages.txt
