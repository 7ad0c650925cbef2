# A log that has moved is no copy, and keeps its backup. On another host, it fails until one run names the archive.
# shellcheck disable=SC2154 # bats and the helpers set variables

load ../../lib/common
load ../../lib/users
load home

# The programs run as an ordinary user.
setup() {
	sc_setup
	setup_users sc-log sc-seal sc-catchup
	mkdir real
	mv bin/* real
	for program in real/*; do
		printf '#!/bin/sh\nexec %s %s "$@"\n' "${owner[*]}" "$PWD/$program" >"bin/${program#*/}"
		chmod 755 "bin/${program#*/}"
	done
	as_owner mkdir nas
	aged_log nas
}

teardown() {
	! mountpoint -q disk || umount disk
	teardown_users
}

as_owner() { "${owner[@]}" "$@"; }

on_host() { unshare --uts sh -ec 'hostname "$0"; exec "$@"' "$@"; } # NAME COMMAND...

# Runs COMMAND where SOURCE is mounted on the new directory "volume", and the directory prod is hidden.
with_volume() { # SOURCE COMMAND...
	mkdir -p volume
	unshare --mount sh -ec 'mount --bind "$0" volume; mount -t tmpfs none prod; exec "$@"' "$@"
}

keeps_backup() { # DIRECTORY
	more "$1/t" 41 42
	sc-seal "$1" --keep-archive 90d
	has_rows nas/t 42
	sc-log check "$1"
}

@test "a renamed directory keeps its backup" {
	mv prod renamed
	keeps_backup renamed
}

@test "a log keeps its backup through a link" {
	ln -s prod link
	keeps_backup link
}

@test "a log that has moved to another disk keeps its backup" {
	mkdir disk
	mount -t tmpfs -o mode=777 none disk
	as_owner mv prod disk
	keeps_backup disk/prod
}

@test "a log that tar has replaced in place keeps its backup" {
	as_owner tar -cf prod.tar prod
	rm -r prod
	as_owner tar -xf prod.tar
	keeps_backup prod
}

@test "a bind mount keeps the backup, and so does a container with another host name" {
	more prod/t 41 41
	with_volume prod sc-seal volume
	more prod/t 42 42
	with_volume prod unshare --uts sh -ec 'hostname container; exec sc-seal volume --keep-archive 90d'
	has_rows nas/t 42
	more prod/t 43 43
	sc-seal prod
	has_rows nas/t 43
}

@test "a restored log keeps the backup, from the archive or from a backup" {
	sc-log backup prod/t backup/t
	sc-log restore new/t --backup backup/t
	keeps_backup new
	sc-log restore newer/t --archive nas
	more newer/t 43 43
	sc-seal newer --keep-archive 90d
	has_rows nas/t 43
}

@test "on another host, the first seal with new rows fails, and its advice repairs that" {
	as_owner cp -a prod moved
	rm -r prod
	on_host other sc-seal moved
	more moved/t 41 42
	run -77 on_host other sc-seal moved
	on_host other sh -c "${output##*run once: }"
	more moved/t 43 43
	on_host other sc-seal moved --keep-archive 90d
	has_rows nas/t 43
	sc-log check moved
}

@test "an idle round and one with --archive none record a move, so that a later copy is recognized" {
	from=prod
	for option in --quiet --archive=none; do
		mv "$from" "to$option"
		from=to$option
		sc-seal "./$from" "$option"
		as_owner cp -a "$from" "copy$option"
		run -77 sc-seal "copy$option" --keep-archive 7d
	done
}

@test "an idle round gives an earlier release's record its home" {
	forget_home prod/t
	sc-seal prod --archive none
	as_owner cp -r prod staging
	run -77 sc-seal staging --keep-archive 7d
}

@test "a full disk does not fail the round that records a move" {
	mkdir disk
	mount -t tmpfs -o mode=777,size=4m none disk
	as_owner mv prod disk
	sc-log check disk/prod
	rm -f disk/prod/t/.spare.*
	run ! dd if=/dev/zero of=disk/filler bs=4k count=2000
	sc-seal disk/prod --archive none
	sc-seal disk/prod
}
