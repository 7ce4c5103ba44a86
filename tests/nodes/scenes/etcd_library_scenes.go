package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

func init() {
	scenes["library-async"] = asyncWrites
	scenes["library-joint"] = jointChanges
	scenes["library-late-apply"] = lateApply
	scenes["library-segments"] = segments
}

// found starts a cluster and returns its leader.
func found(count int, options ...string) int {
	for node := 1; node <= count; node++ {
		launchServer(node, append(options, fmt.Sprint("-founders=", count))...)
	}
	awaitCaughtUp(running()...)
	return put(1)
}

// Candidates ask for votes while their term is still being written. One loses power before the write ends.
func asyncWrites() {
	leader := found(3, "-early")
	others := runningExcept(leader)
	for _, node := range others {
		fault("disk %s slow 60", name(node))
	}
	stop(os.Kill, leader)
	put(2)
	launchServer(leader, "-early")

	follower := runningExcept(put(1))[0]
	fault("disk %s slow 3000", name(follower))
	for _, other := range runningExcept(follower) {
		fault("cut-one-way %s %s", name(other), name(follower))
	}
	time.Sleep(time.Second)
	fault("crash %s", name(follower))
	fault("disk %s well", name(follower))
	fault("heal")
	stop(os.Kill, follower)
	launchServer(follower, "-early")
	awaitCaughtUp(1, 2, 3)
}

// Several voters change at once. Then only the smallest majority of the new voters keeps running.
func jointChanges() {
	leader := found(5)
	others := runningExcept(leader)
	command("change r%d l%d", others[0], others[1])
	put(2)
	stop(os.Kill, others[0], others[2])
	put(2)

	launchServer(others[0])
	command("enter v%d v%d r%d", others[0], others[1], others[2])
	awaitCaughtUp(running()...)
	stop(os.Kill, others[0])
	launchServer(others[0])
	command("leave")
	stop(os.Kill, leader)
	awaitCaughtUp(running()...)
}

// The leader goes on committing with two of three votes after a fourth voter was committed, until it has applied that.
func lateApply() {
	leader := found(3, "-apply-delay=300ms")
	slow := runningExcept(leader)[0]
	fault("disk %s slow 100", name(slow))
	finish := inBackground(8, 40*time.Millisecond, func(client, round int) { send(leader, fmt.Sprintf("put c%d-%d", client, round)) })
	command("change v4")
	command("change r4")
	finish()
	awaitCaughtUp(1, 2, 3)
}

// Servers restart without their first WAL segments. One joins by a snapshot and leads after a further change.
func segments() {
	leader := found(3)
	for i := 0; i < 40; i++ {
		command("put %d%s", i, strings.Repeat("x", 500))
	}
	launchServer(4)
	command("change v4")
	awaitCaughtUp(4)
	command("change r%d", leader)
	stop(os.Kill, leader)
	awaitCaughtUp(running()...)

	nodes := running()
	stop(os.Kill, nodes...)
	for _, node := range nodes[1:] {
		files, _ := filepath.Glob(filepath.Join(name(node), "wal", "*.wal"))
		if len(files) > 2 {
			check(os.Remove(files[0]))
		}
		launchServer(node)
	}
	leader = put(2)
	launchServer(nodes[0])
	awaitCaughtUp(nodes...)
	stop(os.Kill, leader)
	awaitCaughtUp(running()...)
}
