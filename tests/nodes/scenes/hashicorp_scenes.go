package main

import (
	"fmt"
	"math/rand"
	"os"
	"time"
)

func init() {
	for name, scene := range map[string]func(){
		"address": newAddress, "compaction": compaction, "grow": growAndShrink, "reads": reads, "recover": recoverOne,
		"recover-all": recoverAll, "recover-behind": recoverBehind, "rejoin": rejoinEmpty, "restore": restore,
		"snapshot-then-change": snapshotThenChange, "suffrage": suffrage,
	} {
		scene := scene
		scenes[name] = func() {
			scene()
			awaitCaughtUp(running()...)
		}
	}
	scenes["churn"] = churn
	scenes["early-reply"] = earlyReply
	scenes["loss-by-recover"] = lossByRecover
}

// three starts a cluster and returns its leader.
func three(options ...string) int {
	for node := 1; node <= 3; node++ {
		launchServer(node, append(options, "-bootstrap=1,2,3")...)
	}
	awaitCaughtUp(1, 2, 3)
	return put(2)
}

func makeLeader(node int, port int) {
	retry(name(node)+" leads", func() error {
		awaitCaughtUp(node)
		send(put(1), fmt.Sprint("transfer ", node, " ", port))
		return send(node, "put led")
	})
}

// A server returns at another address. It leads before and after AddVoter has announced the address.
func newAddress() {
	three()
	stop(os.Kill, 3)
	launchServer(3, "-port=6")
	makeLeader(3, 6)
	command("voter 3 6")
	stop(os.Kill, 2)
	command("voter 2 7")
	launchServer(2, "-port=7")
	stop(os.Kill, 1)
}

// A deposed leader with uncommitted entries gets a snapshot. No entry remains before a snapshot.
func compaction() {
	old := three("-trailing=0")
	fault("cut %s", name(old))
	for i := 0; i < 3; i++ {
		go send(old, "put lost")
	}
	put(24)
	time.Sleep(500 * time.Millisecond)
	fault("heal")
	awaitCaughtUp(old)
	stop(os.Kill, 1, 2, 3)
	three("-trailing=0")
}

// One server becomes four under load. Then each leader removes itself, until one server is left.
func growAndShrink() {
	launchServer(1, "-bootstrap=1")
	finish := inBackground(3, 3*time.Millisecond, func(_, _ int) { send(1, "put load") })
	for node := 2; node <= 4; node++ {
		launchServer(node)
		command("voter %d", node)
	}
	finish()
	for len(running()) > 1 {
		leader := put(1)
		command("remove %d", leader)
		stop(os.Kill, leader)
	}
}

func reads() {
	three()
	for i := 0; i < 5; i++ {
		command("get verified")
		command("get leased")
	}
	command("transfer")
	put(1)
	command("get verified")
}

// The slower follower's reply for one read arrives during the next read, and the library counts it (docs/found.md).
func earlyReply() {
	three()
	fault("delay 2ms 20ms")
	for i := 0; i < 20; i++ {
		command("verify-twice")
	}
}

// Two servers are lost for good, and peers.json makes the third a cluster by itself.
func recoverOne() {
	leader := three()
	stop(os.Kill, 1, 2, 3)
	launchServer(leader, fmt.Sprint("-recover=", leader))
	launchServer(4)
	command("voter 4")
	stop(os.Kill, leader)
	launchServer(leader)
}

// All servers get new addresses through peers.json.
func recoverAll() {
	three()
	put(20)
	awaitCaughtUp(1, 2, 3)
	stop(os.Kill, 1, 2, 3)
	for node := 1; node <= 3; node++ {
		launchServer(node, fmt.Sprint("-port=", node+5), "-recover=1=6,2=7,3=8")
	}
}

// peers.json replaces a lost server while one of the survivors is behind.
func recoverBehind() {
	leader := three()
	others := runningExcept(leader)
	stop(os.Kill, others[0])
	put(3)
	stop(os.Kill, leader, others[1])
	for _, node := range []int{leader, others[0]} {
		launchServer(node, fmt.Sprintf("-recover=%d,%d", leader, others[0]))
	}
}

// peers.json on a server that is behind loses committed entries. This scene is not healthy.
func lossByRecover() {
	behind := runningExcept(three())[0]
	stop(os.Kill, behind)
	put(3)
	stop(os.Kill, running()...)
	launchServer(behind, fmt.Sprint("-recover=", behind))
	launchServer(4)
	command("voter 4")
	awaitCaughtUp(4)
}

// The leader is removed, loses its directory, and is added again with its id and address.
func rejoinEmpty() {
	old := three()
	put(20)
	time.Sleep(500 * time.Millisecond)
	put(2)
	check(send(old, "snapshot")) // This snapshot is later than the one that it will be sent.
	command("remove %d", old)
	stop(os.Kill, old)
	check(os.RemoveAll(name(old)))
	put(2)
	launchServer(old)
	command("voter %d", old)
	makeLeader(old, old)
	stop(os.Kill, old)
	launchServer(old)
}

// An operator restores a backup, first one that is ahead of the log and then one that is behind it.
func restore() {
	three()
	command("restore 100")
	awaitCaughtUp(1, 2, 3)
	command("restore 1")
	awaitCaughtUp(1, 2, 3)
	stop(os.Kill, 1, 2, 3)
	three()
}

// Servers restart with one configuration in their snapshot and a later one in their log, by which one voter is enough.
func snapshotThenChange() {
	leader := three()
	put(16)
	time.Sleep(500 * time.Millisecond)
	for _, node := range runningExcept(leader) {
		command("remove %d", node)
		stop(os.Kill, node)
	}
	stop(os.Kill, leader)
	launchServer(leader)
	launchServer(4)
	command("nonvoter 4")
}

// A non-voter is promoted, the leadership is transferred, and a leader demotes itself.
func suffrage() {
	three()
	launchServer(4)
	command("nonvoter 4")
	awaitCaughtUp(4)
	command("voter 4")
	command("transfer")
	command("demote %d", put(1))
	command("demote %d", put(1))
}

// churn changes the members under load for four seconds. It tolerates any fault that the simulator injects meanwhile.
func churn() {
	for node := 1; node <= 3; node++ {
		launchServer(node, "-bootstrap=1,2,3")
	}
	launchServer(4)
	toAll := func(line string) {
		for node := 1; node <= 4 && send(node, line) != nil; node++ {
		}
	}
	finish := inBackground(2, 100*time.Millisecond, func(client, round int) { toAll(fmt.Sprintf("put c%d-%d", client, round)) })

	random := rand.New(rand.NewSource(time.Now().UnixNano()))
	for end := time.Now().Add(4 * time.Second); time.Now().Before(end); {
		node := 1 + random.Intn(4)
		for _, change := range [][]string{{"nonvoter", "voter"}, {"demote", "voter"}, {"remove", "voter"}, {"transfer"}}[random.Intn(4)] {
			time.Sleep(time.Duration(random.Intn(500)) * time.Millisecond)
			toAll(fmt.Sprint(change, " ", node))
		}
	}
	finish()
	put(1)
}
