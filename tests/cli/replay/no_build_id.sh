#!/bin/sh
# A program or library without a build id gets the same answers as one with an id, also after it is rebuilt in place.
#   no_build_id.sh BUILD SCRATCH
# long: it builds, records and packs programs many times
[ "$(uname -m)" = x86_64 ] || exit 77
. "$(dirname "$0")/../lib.sh"
export DRD_STORE="$scratch/store"

# build NAME NUMBER: the number is in the output, in the name of a function, and in the lines of the source.
build() {
    seq "$2" | tr -cd '\n' >"$1.c"
    cat "$scratch/$1.in" >>"$1.c"
    if [ "$1" = node ]; then
        cc -g -DN="$2" -Dcount="count_$2" -Wl,--build-id="$style" -o node node.c -L. -lvalue -Wl,-rpath,"$PWD"
    else
        cc -g -DN="$2" -Wl,--build-id="$style" -shared -fPIC -o libvalue.so value.c
    fi
}
echo 'int value(void) { return N; }' >value.in
cat >node.in <<'END'
#include <stdio.h>
#include <unistd.h>
int value(void);
static long votes;
static void count(int voters)
{
    votes = N * voters;
    getppid();
}
int main(int argc, char **argv)
{
    count(argc);
    printf("node %ld, library %d\n", votes, value());
    fflush(stdout);
    while (argc > 1 && access(argv[1], F_OK))
        usleep(20000);
    return N == 1;
}
END

cat >host.c <<'END'
#include <dlfcn.h>
#include <stdio.h>
int main(void)
{
    int (*value)(void) = (int (*)(void))dlsym(dlopen("./libvalue.so", RTLD_NOW), "value");
    return printf("module %d\n", value()) < 0;
}
END
cc -o host host.c

first_builds() { build value 1 && build node 1; }
forget() { rm -rf "$XDG_CACHE_HOME/drd/files"; }
event() { "$drd" log --kind getppid "$1" | awk -v node="${2-}" '$1 ~ "^" node { print $1; exit }'; }
is_refused() {
    expect 125 "$drd" "$@"
    grep -Eq 'is a different build|has changed since the recording' out err || wrong "$style: $*: another refusal"
}

# is_first_build RUN: the commands see what `first_builds` made.
is_first_build() {
    expect 0 "$drd" replay --echo "$1"
    has '^node 1, library 1$'
    expect 0 "$drd" show "$1@$(event "$1")" --frames
    has 'count_1  .*node.c:9$'
    expect 0 "$drd" why "$1" votes
    has 'node.c:8'
}

rebuilt_later() {
    first_builds
    expect 1 "$drd" record -o recorded.drd -- ./node
    expect 1 "$drd" simulate -o simulated.drd -- ./node
    expect 1 "$drd" simulate --again simulated.drd -o same.drd
    expect 1 "$drd" record --keep failure -o kept.drd -- ./node
    expect 2 "$drd" explain --no-source simulated.drd
    mv out explained
    expect 0 "$drd" diff simulated.drd same.drd

    build node 2
    is_refused simulate --follow recorded.drd --from "$(event recorded.drd)" -o resumed.drd
    build value 2
    is_first_build recorded.drd
    is_first_build simulated.drd
    expect 2 "$drd" explain --no-source simulated.drd
    cmp -s out explained || wrong "$style: the explanation has changed"
    expect 0 "$drd" simulate --again simulated.drd -o again.drd
    expect 1 "$drd" diff simulated.drd again.drd
    says 'builds? .*differ|differ.* builds?'
    expect 1 "$drd" diff --with ./node simulated.drd
    expect 0 "$drd" verify simulated.drd -n 2
    has 'before: failed 2 of 2   now: failed 0 of 2'
    expect 0 "$drd" pack --no-symbols -o pack.drd recorded.drd

    forget
    is_first_build pack.drd
    is_first_build kept.drd
    is_refused replay recorded.drd
    is_refused why simulated.drd votes
    expect 125 "$drd" pack -o new.drd recorded.drd
}

# A test replaces a file between two starts: as a linker does, or as `cp` does.
rebuilt_meanwhile() {
    build value 2 && mv libvalue.so second.so
    build value 1 && build node 2 && mv node second
    build node 1 && cp node first
    expect 1 "$drd" record -o upgraded.drd -- sh -c 'DRD_NODE=n1 ./node; rm node; cp second node; DRD_NODE=n2 ./node; false'
    build node 3
    expect 0 "$drd" replay --echo upgraded.drd
    says 'node 1, library 1 .*node 2, library 1'
    expect 0 "$drd" show "upgraded.drd@$(event upgraded.drd n1)" --frames
    has 'count_1  .*node.c:9$'
    expect 0 "$drd" show "upgraded.drd@$(event upgraded.drd n2)" --frames
    has 'count_2  .*node.c:10$'

    forget
    cp first node
    expect 0 "$drd" record -o overwritten.drd -- sh -c './node; cp second node'
    is_refused replay overwritten.drd
    expect 0 "$drd" record -o library.drd -- sh -c './node; rm libvalue.so; cp second.so libvalue.so; ./node'
    # A replay has one build of each library, so it may refuse. It must not give a process the wrong build.
    "$drd" replay library.drd >out 2>err || [ $? -eq 125 ] || wrong "$style: two builds of a library count as one"
}

resumed() {
    first_builds
    expect 1 "$drd" record -o real.drd -- ./node
    touch node
    expect 1 "$drd" simulate --follow real.drd --from "$(event real.drd)" -o resumed.drd
    build node 2
    is_first_build resumed.drd
}

# Two hosts load different builds of a module from one path.
merged() {
    for number in 1 2; do
        build value $number
        expect 0 env DRD_NODE=n$number "$drd" record -o $number.drd -- "$scratch/host"
    done
    expect 0 "$drd" merge --force -o merged.drd 1.drd 2.drd
    build value 3
    for number in 1 2; do
        expect 0 "$drd" replay --echo --node n$number merged.drd
        has "^module $number\$"
    done
    forget
    is_refused replay merged.drd
}

is_whole() { "$drd" gc && "$drd" fsck killed.drd; }
recorder_killed() {
    first_builds
    "$drd" record -o killed.drd -- ./node stop >said 2>&1 &
    wait_for test -s said
    { kill -9 $! && wait $!; } 2>/dev/null || true
    touch stop
    wait_for is_whole
    "$drd" replay --echo killed.drd >out 2>err || true
    has '^node 2, library 1$'
    expect 0 "$drd" pack --no-symbols -o pack.drd killed.drd
    build node 2
    is_refused replay killed.drd
    expect 0 "$drd" show "pack.drd@$(event pack.drd)" --frames
    has 'count_1  .*node.c:9$'
}

for style in sha1 none; do
    for scene in rebuilt_later rebuilt_meanwhile resumed merged recorder_killed; do
        mkdir "$scratch/$style-$scene"
        cd "$scratch/$style-$scene"
        forget
        $scene
    done
done
cd "$scratch"
leave
