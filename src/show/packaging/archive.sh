#!/bin/sh
# Writes BUILD/NAME.tar.gz and its checksum. The target `archive` calls this script.
#   archive.sh CMAKE BUILD NAME DATE STATIC_DRD COMPILER STATIC_LIBRARY...
set -eu
cmake=$1 build=$2 name=$3 date=$4 drd=$5 compiler=$6
shift 6
command -v dpkg-query >/dev/null || {
    echo "The archive cannot be built: the libraries' licences come from dpkg. Build it on Debian or Ubuntu." >&2
    exit 1
}

work=$(mktemp -d "$build/archive.XXXXXX")
trap 'rm -rf "$work"' EXIT
root=$work/$name
unset DESTDIR
"$cmake" -DCMAKE_INSTALL_PREFIX="$root" -DCMAKE_INSTALL_DO_STRIP=ON -DDRD_IS_BUILT=ON -P "$build/cmake_install.cmake" >/dev/null
strip -o "$root/bin/drd" "$drd"
find "$root" -name drd_workload -exec strip -o {} "$(dirname "$drd")/drd_workload_static" \;

# Debian has no static Zydis. drd starts drd_machine through this copy of the linker (src/inspect/graph/link.c).
machine=$(find "$root" -name drd_machine)
if [ -n "$machine" ]; then
    mkdir "$machine.libraries"
    for library in $(ldd "$machine" | grep -o '/[^ ]*'); do
        case ${library##*/} in
        ld-*) cp "$library" "$machine.libraries/ld.so" ;;
        libc.so*) cp "$library" "$machine.libraries/" ;; # It has the licence of libc.a.
        *)
            cp "$library" "$machine.libraries/"
            set -- "$@" "$library"
            ;;
        esac
    done
fi

licences=$root/share/doc/drd/licences
mkdir "$licences"
cat >"$licences/README" <<'END'
bin/drd, drd_workload and drd_machine.libraries contain these libraries,
unchanged. Their licences are in this folder.
`apt-get source PACKAGE=VERSION` downloads a library's source. To link DRD with
another version of a library, build the target `archive` from DRD's source.

END
# libgcc needs no notice, by GCC's Runtime Library Exception. So the compiler need not be Debian's.
for library in "$@" "$("$compiler" -print-file-name=libc.a)"; do
    package=$(dpkg-query -S "$(realpath "$library")" | cut -d: -f1)
    if [ -z "$package" ] || ! cp "/usr/share/doc/$package/copyright" "$licences/$package"; then
        echo "The archive cannot be built: no package has the licence of $library." >&2
        exit 1
    fi
    dpkg-query -W -f '${source:Package}=${source:Version}\n' "$package:$(dpkg --print-architecture)" >>"$licences/README"
done
# Debian's files only refer to the common licences.
for licence in Apache-2.0 GPL-2 GPL-3 LGPL-2 LGPL-2.1 LGPL-3; do
    cp "/usr/share/common-licenses/$licence" "$licences/"
done

tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mode=u+rw,go=rX --mtime="$date" -cf "$work/tar" "$name"
gzip -n <"$work/tar" >"$work/$name.tar.gz"
(cd "$work" && sha256sum "$name.tar.gz" >"$name.tar.gz.sha256")
mv "$work/$name.tar.gz" "$work/$name.tar.gz.sha256" "$build/"
echo "$build/$name.tar.gz"
