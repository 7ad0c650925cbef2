#!/usr/bin/env bash
# Unpack a release from git history, so that its tests and examples run unchanged against this tree's product.
#
#     tests/released/checkout.sh COMMIT DIRECTORY
#
# The tests find the programs through SC_BUILD. The manual and the feed recipes stay the release's, since users copied them.
# Others run the installed recipes, so DIRECTORY/upgraded has the same tests with today's.
set -euo pipefail
cd "$(dirname "$0")/../.."
release=$1 tree=$2

if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
	echo "$0: commit $release is not in this clone; run git fetch --unshallow" >&2
	exit 66
fi
mkdir "$tree"
git archive "$release" | tar -x -C "$tree"

# An upgrade replaces these with the programs.
for installed in examples/systemd examples/books completions lib/sc/libsc.map; do
	rm -rf "${tree:?}/$installed"
	cp -a "$installed" "$tree/$installed"
done

# The release has no mock for a newer recipe. One that was removed stops this script.
shopt -s nullglob
for recipe in examples/books/*.options; do
	git cat-file -e "$release:$recipe" 2>/dev/null || rm "$tree/$recipe"
done
mkdir "$tree/upgraded"
cp -a "$tree"/{tests,examples} "$tree/upgraded"
for recipe in "$tree"/upgraded/examples/feeds/*; do
	cp "examples/feeds/${recipe##*/}" "$recipe"
done

# make prefers GNUmakefile. The release's own rules would compile its sources into SC_BUILD.
printf 'install install-lib uninstall:\n\t@$(MAKE) -C %q -o all $@\n' "$PWD" >"$tree/GNUmakefile"
