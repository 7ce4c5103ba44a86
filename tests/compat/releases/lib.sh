# shellcheck shell=sh
# Shared by tests/tools/release_keep.sh, which saves a release's results, and tests/cli/compat_releases.sh.

# installation_make BUILD DIRECTORY: an installed DRD is stripped. Before simulator 3, runs with delays depend on that.
installation_make() {
    mkdir "$2"
    cp "$1/service.model" "$2"
    for program in drd drd_loader drd_workload libdrd_shim.so; do
        strip --strip-debug -o "$2/$program" "$1/$program"
    done
}

# service_make SOURCES
service_make() {
    cp "$1/ring.c" .
    plainly cc -g -o ring ring.c # Debian's compiler made the saved results.
    printf '%s\n' 'a: ./ring 5100' 'b: ./ring 5000' >Procfile
}

# A run stores its environment, and may depend on it.
plainly() {
    env -i PATH=/usr/bin:/bin TMPDIR="$TMPDIR" DRD_SPOOL_BASE="$DRD_SPOOL_BASE" XDG_CACHE_HOME="$XDG_CACHE_HOME" "$@"
}

# result_print DRD PLAN RUN: all that the nodes and the client print, and the exit status.
result_print() {
    code=0
    plainly "$1" simulate --seed 1 --plan "$2" -o "$3" --no-rows --no-loader Procfile --put 'PUT /KEY/VALUE' --get 'GET /KEY' 2>err || code=$?
    echo "exit status $code"
}

# The system calls of libc and the compiler's table of lines are part of a run.
tools_print() {
    echo "$(getconf GNU_LIBC_VERSION), cc $(plainly cc -dumpversion), $(uname -m)"
}
