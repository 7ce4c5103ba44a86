#!/bin/sh
# Runs every "$ " command of the manual as a user types it, and compares the output with the page. It does so in a clean
# checkout, and in copies of the manuals of the archive and of the Debian package, each with its own drd.
# The tests in tests/cli follow the same pages, but with shorter searches, and mostly in the checkout.
#   manual.sh BUILD [checkout|archive|package]...      BUILD must have the target `archive`
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
build=$(cd "$1" && pwd)
shift
[ $# -gt 0 ] || set -- checkout archive package
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
unset DRD_STORE DRD_SHIM
failed=0

# install KIND: sets `manual` and `drd`.
install() {
    prefix=$scratch/$1
    case $1 in
    checkout)
        git clone -q "$root" "$prefix"
        manual=$prefix drd=$build/drd
        return
        ;;
    archive) sh "$root/docs/install.sh" --prefix "$prefix" "$build"/drd-*-linux-*.tar.gz >/dev/null ;;
    package)
        cpack --config "$build/CPackConfig.cmake" -B "$scratch/cpack" >/dev/null
        dpkg-deb -x "$scratch"/cpack/drd_*.deb "$prefix"
        prefix=$prefix/usr
        ;;
    esac
    manual=$prefix/share/doc/drd drd=$prefix/bin/drd
}

# follow PAGE: pages that continue with the README's run start in its directory. The others get a new copy.
follow() {
    if grep -q '^ *\$ \(cd \|.*traces/\)' "$manual/$1"; then
        start=$scratch/$kind-$(basename "$1" .md)
        mkdir "$start"
        cp -R "$manual/docs" "$manual/traces" "$start"
    else
        start=$scratch/$kind-README/docs/examples/raft
    fi

    result=ok began=$(date +%s)
    (cd "$start" && /usr/bin/python3 "$root/tests/tools/pages_check.py" "$manual" "$drd" "$1" --prompted) || result=FAILED failed=1
    echo "$result  $kind  $1  $(($(date +%s) - began)) s"
}

for kind; do
    install "$kind"
    for page in $(cd "$manual" && grep -l '^ *\$ ' README.md docs/*.md); do
        follow "$page"
    done
done
exit $failed
