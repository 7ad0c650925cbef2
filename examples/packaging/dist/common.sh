# shellcheck shell=bash
# For archives and image.

# pack OPTION... FILE...: tar, with the same bytes for the same files, whoever builds them and when.
pack() {
	tar --format=gnu --sort=name --numeric-owner --owner=0 --group=0 --mode=go=rX --mtime="@$seconds" "$@"
}

seconds=${SOURCE_DATE_EPOCH:-$(git --git-dir=.git log -1 --no-show-signature --format=%ct 2>/dev/null || date +%s)}

# add_notice ROOT FILE TREE: record in TREE/share/doc/sc the version and licence of the package that has FILE.
add_notice() {
	local root=$1 file=$2 doc=$3/share/doc/sc package version source source_version

	read -r _ package version source source_version < <(awk -v file="$file" '$1 == file' "$root/../files")
	echo "$(basename "$file") $package $version, from Debian's source package $source $source_version" >>"$doc/bundled.txt"
	install -D -m 644 "$root/usr/share/doc/$package/copyright" "$doc/licenses/$package"
}
