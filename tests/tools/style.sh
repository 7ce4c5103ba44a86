#!/bin/sh
# Formatter and linter, on all C, Java and JavaScript files but the older ones that .clang-format-ignore lists.
#   style.sh format            clang-format-19 with .clang-format; `clang-format-19 -i FILE` mends what it finds
#   style.sh lint BUILD        clang-tidy-19 with .clang-tidy, on what was compiled in the directory BUILD
#   style.sh java              javac's warnings, on the Java agent
#   style.sh types             mypy on the Python files in src, with Debian's stubs for gdb
#   style.sh page              TypeScript's checker on the scripts of drd report; pyflakes and black on their tests
# Exit code 77: the program is not installed.
set -eu
build=${2:+$(cd "$2" && pwd)}
cd "$(dirname "$0")/../.."

# The files that are judged, one a line.
judged() {
    find include src tests traces -name "$1" | sort | grep -vxF -f .clang-format-ignore
}

need() {
    command -v "$1" >/dev/null || { echo "skipped: no $1"; exit 77; }
}

case ${1-} in
format)
    need clang-format-19
    if ! { judged '*.[ch]'; judged '*.java'; find src -name '*.js'; } | xargs -r clang-format-19 --dry-run -Werror; then
        echo "Format these files with: clang-format-19 -i FILE"
        exit 1
    fi
    ;;
lint)
    need clang-tidy-19
    [ -f "$build/compile_commands.json" ] || { echo "usage: style.sh lint BUILD: no compile_commands.json in ${build:-BUILD}"; exit 2; }
    # clang does not know every flag of gcc.
    commands=$(mktemp -d)
    trap 'rm -rf "$commands"' EXIT
    sed 's/ -fno-tree-loop-distribute-patterns//g; s/ -Wno-maybe-uninitialized//g; s/ -mstringop-strategy=libcall//g' \
        "$build/compile_commands.json" >"$commands/compile_commands.json"
    headers=$(judged '*.h' | paste -sd'|') # checked wherever a checked file includes them
    # Each start of the linter parses all commands, which takes as long as two files.
    judged '*.c' | while read -r file; do
        if grep -qF "/$file\"" "$commands/compile_commands.json"; then echo "$file"; fi
    done | xargs -r -P"$(nproc)" -n64 clang-tidy-19 --quiet --header-filter="/($headers)\$" -p "$commands"
    ;;
java)
    need javac
    [ -e /usr/share/java/asm-tree.jar ] || { echo "skipped: no ASM"; exit 77; }
    classes=$(mktemp -d)
    trap 'rm -rf "$classes"' EXIT
    find src/run/jvm/lines -name '*.java' -exec javac -J-XX:TieredStopAtLevel=1 --release 8 -Xlint:all,-options,-path \
        -Werror -cp /usr/share/java/asm.jar:/usr/share/java/asm-tree.jar -d "$classes" {} +
    ;;
types)
    need /usr/bin/mypy # Debian's, because it finds the stubs of python3-typeshed
    # With these options src/inspect/debugger/gdb.py is the module src.inspect.debugger.gdb, and does not hide gdb.
    find src -name '*.py' -exec /usr/bin/mypy --strict --no-warn-unused-ignores --namespace-packages \
        --explicit-package-bases --cache-dir=/dev/null {} +
    ;;
page)
    need /usr/bin/tsc
    need pyflakes3
    need /usr/bin/black
    /usr/bin/tsc --allowJs --checkJs --noEmit --skipLibCheck --target es2022 --noUnusedLocals --noUnusedParameters \
        --typeRoots src/show/page/web src/show/page/web/*.js
    pyflakes3 tests/browser tests/cli/report_fields.py
    /usr/bin/black --quiet --check --diff --line-length 120 --exclude 'webdriver|screenshot' tests/browser tests/cli/report_fields.py
    ;;
*)
    sed -n '2,8s/^# //p' "$0"
    exit 2
    ;;
esac
