# shellcheck shell=sh
# Shared by tests/tools/release_keep.sh, which saves a release's results, and tests/cli/compat/compat_releases.sh.

# service_make SOURCES
service_make() {
    cp "$1/ring.c" .
    cc -g -o ring ring.c
    printf '%s\n' 'a: ./ring 5100' 'b: ./ring 5000' >Procfile
}

# A run stores its environment, and may depend on it.
plainly() {
    env -i PATH=/usr/bin:/bin TMPDIR="$TMPDIR" DRD_SPOOL_BASE="$DRD_SPOOL_BASE" XDG_CACHE_HOME="$XDG_CACHE_HOME" "$@"
}

# plan_run DRD PLAN RUN
plan_run() {
    rm -f "$3"
    plainly "$1" simulate --seed 1 --plan "$2" -o "$3" --no-rows --no-loader Procfile --put 'PUT /KEY/VALUE' --get 'GET /KEY'
}
