#!/bin/sh
# Formatters and linters, on all files but the older ones that .clang-format-ignore and style_exempt.txt list.
#   style.sh format            clang-format-19 with .clang-format; `clang-format-19 -i FILE` mends what it finds
#   style.sh lint BUILD        clang-tidy-19 with .clang-tidy, on what was compiled in the directory BUILD
#   style.sh java              javac's warnings, on the Java agent and the other Java files
#   style.sh types             mypy on the Python files in src, with Debian's stubs for gdb
#   style.sh page              TypeScript's checker on the scripts of drd report, and on the other JavaScript files
#   style.sh scripts           pyflakes and black on Python; shellcheck on shell scripts
# Exit code 77: the program is not installed.
set -eu
build=${2:+$(cd "$2" && pwd)}
cd "$(dirname "$0")/../.."

# The files with such a name, one per line.
named() {
    find docs include src tests traces -type f -name "$1" | sort
}

# The files for clang's tools.
judged() {
    named "$1" | grep -vxF -f .clang-format-ignore
}

# The files for the other tools.
not_exempt() {
    named "$1" | grep -vxF -f tests/tools/style_exempt.txt
}

need() {
    command -v "$1" >/dev/null || { echo "skipped: no $1"; exit 77; }
}

case ${1-} in
format)
    need clang-format-19
    if ! { judged '*.[ch]'; judged '*.java'; judged '*.js'; } | xargs -r clang-format-19 --dry-run -Werror; then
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
    not_exempt '*.java' | grep -v ^src/run/jvm/lines/ |
        xargs -r javac -J-XX:TieredStopAtLevel=1 -Xlint:all -Werror -d "$classes"
    ;;
types)
    need /usr/bin/mypy # Debian's, because it finds the stubs of python3-typeshed
    # With these options src/inspect/debugger/gdb.py is the module src.inspect.debugger.gdb, and does not hide gdb.
    find src -name '*.py' -exec /usr/bin/mypy --strict --no-warn-unused-ignores --namespace-packages \
        --explicit-package-bases --cache-dir=/dev/null {} +
    ;;
page)
    need /usr/bin/tsc
    /usr/bin/tsc --allowJs --checkJs --noEmit --skipLibCheck --target es2022 --noUnusedLocals --noUnusedParameters \
        --typeRoots src/show/page/web src/show/page/web/*.js
    not_exempt '*.js' | grep -v ^src/show/page/web/ |
        xargs -r /usr/bin/tsc --allowJs --checkJs --noEmit --skipLibCheck --target es2022 --lib es2022 --module commonjs \
            --moduleDetection force --noUnusedLocals --noUnusedParameters --typeRoots src/show/page/web tests/tools/node.d.ts
    ;;
scripts)
    need pyflakes3
    need /usr/bin/black
    need shellcheck
    named '*.py' | xargs pyflakes3
    not_exempt '*.py' | xargs /usr/bin/black --quiet --check --diff --line-length 120
    not_exempt '*.sh' | xargs -r shellcheck --external-sources --source-path=SCRIPTDIR --severity=warning
    ;;
*)
    sed -n '2,9s/^# //p' "$0"
    exit 2
    ;;
esac
