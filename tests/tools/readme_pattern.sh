#!/bin/sh
# Prints the README with "..." in place of what differs between recordings of its example: the nodes that lead, terms,
# indexes, counts and random numbers. Source lines and the fingerprint must be as shown. On a busy machine, a timer may
# be overdue before its node waits, so no wait times out.
#   readme_pattern.sh README
sed -E '/^    (\$|    SELECT|    \)|NEW| *-->)/b
    /^    /!b
    s/\b(term|index|commits|failed in|before: failed|of) [0-9-]+/\1 .../g
    s/^(    Result: .* at index) .*/\1 .../
    s/^      n3 committed .*/    .../
    s/\bn[12] (committed|leads)/... \1/g
    s/ [0-9]\.[0-9]+  / ... /
    s/0x[0-9A-F]+/.../
    / times out$/d
    s/(the log is) [a-c ]+/\1 .../
    s/^( +index  A) .*/\1 ... B ... B .../
    s/^( +index  n1) .*/\1 .../
    s/^ +1  [0-9] "a" .*/    ... "a" c/
    s/^( +term and command; c committed).*/\1.../
    s/^    >  +2 .*/    > ... "b" c ... "c" c/
    s/^    [0-9.]+ s .* leads .*/    ... leads term .../' "$1"
