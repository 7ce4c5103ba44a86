#!/bin/sh
# Builds ./raft.test: the Raft of docs/go.md, whose test makes COMMITS commits before the bug shows, and LATER after it.
#   long_raft.sh COMMITS [LATER]
set -eu
cp "$(dirname "$0")"/../../docs/examples/raft/* .
sed -i -e "s/^\tcommit(t, network, \"a\")/\tfill(nodes[0], $1)\n&/" \
    -e "s/^\tcommit(t, network, \"c\")/\tnodes[0].Campaign()\n&\n\tfill(nodes[0], ${2-0})/" raft_test.go
cat >fill_test.go <<'END'
package raft

import (
	"strconv"
	"time"
)

func fill(leader *Raft, commits int) {
	for i := 0; i < commits; i++ {
		leader.Propose(strconv.Itoa(i))
		leader.tick()
		time.Sleep(100 * time.Microsecond)
	}
}
END
go test -c
