#!/bin/sh
# A program gets all of its arguments and no more: few are passed to the loader in another place than many.
set -e
for count in 5000 62 61 60 59 58 57 1 0; do
    # shellcheck disable=SC2046 # each number is a word
    /bin/echo $(seq $count) | cksum
done
