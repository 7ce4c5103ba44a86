package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	"go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.uber.org/zap"
)

// These scenes run the installed etcd server with etcd's own client.
func init() {
	scenes["churn"] = churn
	scenes["force-new-cluster"] = forceNewCluster
	scenes["grow"] = growAndShrink
	scenes["learner"] = learner
	scenes["loss-by-force"] = lossByForce
	scenes["maintenance"] = maintenance
	scenes["pre-vote"] = preVote
	scenes["refused-change"] = refusedChange
	scenes["rejoin"] = rejoinEmpty
}

func peerURL(node int) string { return "http://" + peerAddress(node) }

func startEtcd(node int, members []int, options ...string) {
	var cluster []string
	for _, member := range members {
		cluster = append(cluster, name(member)+"="+peerURL(member))
	}
	client := "http://" + clientAddress(node)
	launch(node, "etcd", append([]string{"--name", name(node), "--data-dir", name(node), "--logger=zap", "--log-level=error",
		"--listen-peer-urls", peerURL(node), "--initial-advertise-peer-urls", peerURL(node),
		"--listen-client-urls", client, "--advertise-client-urls", client, "--initial-cluster", strings.Join(cluster, ","),
		"--heartbeat-interval=80", "--election-timeout=400", "--snapshot-count=12", "--strict-reconfig-check=false",
		"--enable-grpc-gateway=false"}, options...)...)
}

func joinEtcd(node int) {
	startEtcd(node, append(running(), node), "--initial-cluster-state=existing")
}

func threeEtcds(options ...string) {
	for node := 1; node <= 3; node++ {
		startEtcd(node, []int{1, 2, 3}, options...)
	}
	exercise()
}

// --- clients ---

var clients struct {
	sync.Mutex
	of [10]*clientv3.Client
}

type call func(context.Context, *clientv3.Client) error

// once makes a call to one member. All calls to a member share a connection.
func once(node int, do call) error {
	clients.Lock()
	if clients.of[node] == nil {
		quiet := zap.NewProductionConfig()
		quiet.Level.SetLevel(zap.FatalLevel)
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{clientAddress(node)}, LogConfig: &quiet})
		check(err)
		clients.of[node] = client
	}
	client := clients.of[node]
	clients.Unlock()

	c, cancel := context.WithTimeout(context.Background(), 600*time.Millisecond)
	defer cancel()
	return do(c, client)
}

// anywhere tries each running member until one has done it.
func anywhere(what string, do call) {
	retry(what, func() (err error) {
		for _, node := range running() {
			if err = once(node, do); err == nil {
				break
			}
		}
		return err
	})
}

// operation is one of the kinds of reads and writes, on one of two keys.
func operation(client, round int) call {
	key, value := fmt.Sprint("key", round/7%2), fmt.Sprintf("c%d-%d", client, round)
	ops := []clientv3.Op{
		clientv3.OpPut(key, value),
		clientv3.OpGet(key),
		clientv3.OpTxn([]clientv3.Cmp{clientv3.Compare(clientv3.Version(key), "<", 2)},
			[]clientv3.Op{clientv3.OpPut(key, value)}, []clientv3.Op{clientv3.OpGet(key)}),
		clientv3.OpGet(key, clientv3.WithSerializable()),
		clientv3.OpPut(key, value),
		clientv3.OpDelete(key),
		clientv3.OpGet(key),
	}
	return func(c context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Do(c, ops[(client+round)%len(ops)])
		return err
	}
}

var exercises int

// exercise has each running member serve each kind of operation.
func exercise() {
	for _, node := range running() {
		for i := 0; i < 7; i++ {
			exercises++
			retry("operation at "+name(node), func() error { return once(node, operation(9, exercises)) })
		}
	}
}

func leaderOfEtcd() (leader int) {
	retry("leader", func() error {
		for _, leader = range running() {
			if once(leader, func(c context.Context, etcd *clientv3.Client) error {
				status, err := etcd.Status(c, clientAddress(leader))
				if err == nil && status.Leader != status.Header.MemberId {
					err = errors.New("not the leader")
				}
				return err
			}) == nil {
				return nil
			}
		}
		return errors.New("no member leads")
	})
	return leader
}

// --- members ---

// onMember looks up the member at a node's address, which may be nil. A change that timed out may have happened.
func onMember(what string, node int, do func(context.Context, *clientv3.Client, *etcdserverpb.Member) error) {
	anywhere(what+" "+name(node), func(c context.Context, etcd *clientv3.Client) error {
		if _, err := etcd.Get(c, "key0"); err != nil { // The member has applied all earlier changes after this.
			return err
		}
		list, err := etcd.MemberList(c)
		if err != nil {
			return err
		}
		for _, member := range list.Members {
			if member.PeerURLs[0] == peerURL(node) {
				return do(c, etcd, member)
			}
		}
		return do(c, etcd, nil)
	})
}

func add(node int, asLearner bool) {
	onMember("add", node, func(c context.Context, etcd *clientv3.Client, member *etcdserverpb.Member) (err error) {
		if member == nil && asLearner {
			_, err = etcd.MemberAddAsLearner(c, []string{peerURL(node)})
		} else if member == nil {
			_, err = etcd.MemberAdd(c, []string{peerURL(node)})
		}
		return err
	})
}

func promote(node int) {
	onMember("promote", node, func(c context.Context, etcd *clientv3.Client, member *etcdserverpb.Member) (err error) {
		if member.IsLearner {
			_, err = etcd.MemberPromote(c, member.ID)
		}
		return err
	})
}

func remove(node int) {
	onMember("remove", node, func(c context.Context, etcd *clientv3.Client, member *etcdserverpb.Member) (err error) {
		if member != nil {
			_, err = etcd.MemberRemove(c, member.ID)
		}
		return err
	})
}

func moveLeader(node int) {
	onMember("move the leader to", node, func(c context.Context, etcd *clientv3.Client, member *etcdserverpb.Member) error {
		_, err := etcd.MoveLeader(c, member.ID)
		return err
	})
}

// join waits until all members know of the new one: it asks any of them for the members, and exits if it is missing.
func join(node int, asLearner bool) {
	add(node, asLearner)
	time.Sleep(200 * time.Millisecond)
	joinEtcd(node)
}

// --- scenes ---

// Two members are lost for good. The third goes on alone and grows again.
func forceNewCluster() {
	threeEtcds()
	time.Sleep(200 * time.Millisecond) // Member 1 learns the commit index, and writes it when it is stopped.
	stop(os.Kill, 2, 3)
	stop(syscall.SIGTERM, 1)
	startEtcd(1, []int{1}, "--force-new-cluster")
	exercise()
	join(4, false)
	exercise()
}

// --force-new-cluster on a member that is behind loses committed entries. This scene is not healthy.
func lossByForce() {
	threeEtcds()
	stop(os.Kill, 1)
	exercise()
	stop(os.Kill, 2, 3)
	startEtcd(1, []int{1}, "--force-new-cluster")
	exercise()
}

// One member becomes three under load. Then each leader removes itself, until one member is left.
func growAndShrink() {
	startEtcd(1, []int{1})
	exercise()
	finish := inBackground(3, 30*time.Millisecond, func(client, round int) { once(1, operation(client, round)) })
	join(2, false)
	join(3, false)
	finish()
	exercise()
	for len(running()) > 1 {
		leader := leaderOfEtcd()
		remove(leader)
		stop(os.Kill, leader)
		exercise()
	}
}

// A learner joins by a snapshot, is promoted, is given the leadership, and restarts.
func learner() {
	threeEtcds()
	exercise()
	join(4, true)
	promote(4)
	moveLeader(4)
	remove(1)
	stop(os.Kill, 1, 4)
	joinEtcd(4)
	moveLeader(4)
	stop(os.Kill, 2)
	exercise()
}

// Compaction, defragmentation, a lease that expires, and restarts with a commit index that was not synced.
func maintenance() {
	threeEtcds()
	anywhere("lease", func(c context.Context, etcd *clientv3.Client) error {
		lease, err := etcd.Grant(c, 1)
		if err == nil {
			_, err = etcd.Put(c, "key1", "leased", clientv3.WithLease(lease.ID))
		}
		return err
	})
	anywhere("compact", func(c context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Compact(c, 8, clientv3.WithCompactPhysical())
		return err
	})
	anywhere("defragment", func(c context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Defragment(c, clientAddress(2))
		return err
	})
	time.Sleep(2 * time.Second)
	exercise()
	fault("crash n1 n2 n3")
	stop(os.Kill, 1, 2, 3)
	threeEtcds()
}

// The leader is partitioned, steps down by check-quorum, and asks for pre-votes in vain.
func preVote() {
	threeEtcds("--pre-vote")
	leader := leaderOfEtcd()
	fault("cut %s", name(leader))
	once(leader, operation(0, 0))
	time.Sleep(1500 * time.Millisecond)
	fault("heal")
	exercise()
}

// A change is committed, and refused when it is applied. So two members are still a majority.
func refusedChange() {
	threeEtcds()
	anywhere("add a member twice", func(c context.Context, etcd *clientv3.Client) error {
		if _, err := etcd.MemberAdd(c, []string{peerURL(2)}); err != rpctypes.ErrPeerURLExist {
			return fmt.Errorf("not refused: %v", err)
		}
		return nil
	})
	stop(os.Kill, leaderOfEtcd())
	exercise()
}

// The leader is removed, loses its directory, and is added again under its name. It gets a new id.
func rejoinEmpty() {
	threeEtcds()
	old := leaderOfEtcd()
	remove(old)
	stop(os.Kill, old)
	check(os.RemoveAll(name(old)))
	exercise()
	join(old, false)
	moveLeader(old)
	exercise()
	stop(os.Kill, old)
	joinEtcd(old)
	exercise()
}

// churn replaces a member under load. It tolerates any fault that the simulator injects meanwhile.
func churn() {
	random := rand.New(rand.NewSource(time.Now().UnixNano()))
	pause := func() { time.Sleep(time.Duration(random.Intn(500)) * time.Millisecond) }
	preVote := fmt.Sprint("--pre-vote=", random.Intn(2) == 0)
	for node := 1; node <= 3; node++ {
		startEtcd(node, []int{1, 2, 3}, preVote)
	}
	finish := inBackground(4, 100*time.Millisecond, func(client, round int) { once(1+(client/2+round)%3, operation(client, round)) })

	time.Sleep(1200 * time.Millisecond)
	pause()
	add(4, true)
	joinEtcdUntilItStays(4, preVote)
	promote(4)
	pause()
	moveLeader(1 + random.Intn(4))
	pause()
	remove(1 + random.Intn(4))
	pause()
	finish()
	anywhere("last put", operation(0, 0))
}

// A new member exits if it cannot get the current members from a peer. It is restarted, as a service manager would do.
func joinEtcdUntilItStays(node int, option string) {
	retry("join", func() error {
		startEtcd(node, []int{1, 2, 3, node}, "--initial-cluster-state=existing", option)
		exited := make(chan bool, 1)
		go func(process *os.Process) {
			state, _ := process.Wait()
			exited <- state != nil && state.Exited()
		}(processes[node].Process)
		for {
			select {
			case byItself := <-exited:
				if byItself {
					return errors.New("it exited")
				}
				return nil // The simulator killed it, and restarts it.
			case <-time.After(100 * time.Millisecond):
				if _, err := os.Stat(name(node) + "/member/wal"); err == nil {
					return nil
				}
			}
		}
	})
}
