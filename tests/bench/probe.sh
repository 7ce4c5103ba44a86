#!/bin/bash
# The processor time of one hit of drd probe, in C and Go: of drd and of the replayed process together. Each figure is
# the median of three differences between a run with HITS calls and a run with one.
#   probe.sh [BUILD]     HITS (default: 20000)
set -eu
. "$(dirname "$0")/lib.sh"
hits=${HITS:-20000}
cd "$scratch"

cat >c.c <<'END'
#include <stdlib.h>
struct node { long term; const char *name; };
__attribute__((noipa)) long advance(struct node *n, long i) { return n->term += i; }
int main(int argc, char **argv)
{
    struct node n = {0, "n1"};
    for (long i = atol(argv[argc - 1]); i > 0; i--)
        advance(&n, i);
}
END
cat >go.go <<'END'
package main

import ("os"; "strconv")

type node struct { term int; name string }

//go:noinline
func advance(n *node, i int) int { n.term += i; return n.term }

func main() {
	n := &node{0, "n1"}
	for i, _ := strconv.Atoi(os.Args[1]); i > 0; i-- { advance(n, i) }
}
END
cc -O2 -g -o c c.c
go build -o go go.go

# seconds RUN PROBE
seconds() {
    TIMEFORMAT='%U %S'
    { time "$drd" probe --limit 0 "$1" "$2" >rows 2>warnings; } 2>&1 | awk '{ print $1 + $2 }'
}

machine
for program in c go; do
    "$drd" record -o one.drd -- ./$program 1 2>/dev/null
    "$drd" record -o many.drd -- ./$program "$hits" 2>/dev/null
    for probe in 'advance i, n.term, n.name' 'after advance i, result'; do
        cost=$(for _ in 1 2 3; do
            awk -v one="$(seconds one.drd "$probe")" -v many="$(seconds many.drd "$probe")" -v hits="$hits" \
                'BEGIN { printf "%.0f\n", (many - one) / (hits - 1) * 1e6 }'
        done | median)
        [ "$(wc -l <rows)" -eq "$hits" ] || { echo "$program: rows are missing" >&2; exit 1; }
        printf '%-3s %-27s %s us per hit\n' $program "$probe" "$cost"
    done
    rm one.drd many.drd
done
