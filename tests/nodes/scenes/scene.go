// Scenes of healthy clusters, for drd simulate. No server in them has an injected bug.
//
//	PROGRAM SCENE          plays a scene, in the current directory
//	PROGRAM list           prints the names of the scenes
//	PROGRAM serve ARG...   runs one server; scenes start these
//
// This file is built together with the files of one library (tests/cluster/workload/scenes.sh).
package main

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"
)

var scenes = map[string]func(){}

func main() {
	switch args := os.Args[1:]; {
	case len(args) > 1 && args[0] == "serve":
		serve(args[1:])
	case len(args) == 1 && args[0] == "list":
		var names []string
		for name := range scenes {
			names = append(names, name)
		}
		sort.Strings(names)
		fmt.Println(strings.Join(names, "\n"))
	case len(args) == 1 && scenes[args[0]] != nil:
		scenes[args[0]]()
		killAll()
	default:
		check(errors.New("usage: SCENE | list | serve ARG..."))
	}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "scene:", err)
		os.Exit(1)
	}
}

func number(word string) int {
	n, err := strconv.Atoi(word)
	check(err)
	return n
}

func name(node int) string          { return fmt.Sprint("n", node) }
func peerAddress(port int) string   { return fmt.Sprint("127.0.0.1:", 7100+port) }
func clientAddress(node int) string { return fmt.Sprint("127.0.0.1:", 7200+node) }

// --- processes ---

var processes = map[int]*exec.Cmd{}

func launch(node int, program string, args ...string) {
	log, err := os.OpenFile(name(node)+".log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	check(err)
	defer log.Close()

	process := exec.Command(program, args...)
	process.Env = append(os.Environ(), "DRD_NODE="+name(node))
	process.Stderr = log
	check(process.Start())
	processes[node] = process
}

func launchServer(node int, args ...string) {
	launch(node, os.Args[0], append([]string{"serve", strconv.Itoa(node)}, args...)...)
}

func stop(signal os.Signal, nodes ...int) {
	for _, node := range nodes {
		processes[node].Process.Signal(signal)
		processes[node].Wait()
		delete(processes, node)
	}
}

func running() (nodes []int) {
	for node := range processes {
		nodes = append(nodes, node)
	}
	sort.Ints(nodes)
	return nodes
}

func runningExcept(node int) (nodes []int) {
	for _, other := range running() {
		if other != node {
			nodes = append(nodes, other)
		}
	}
	return nodes
}

// fault runs drd fault. $DRD names the program.
func fault(format string, args ...interface{}) {
	words := strings.Fields("fault " + fmt.Sprintf(format, args...))
	if output, err := exec.Command(os.Getenv("DRD"), words...).CombinedOutput(); err != nil {
		check(fmt.Errorf("%v: %s", words, output))
	}
}

// killAll also reaches servers that the simulator restarted. A server without a quorum takes seconds to stop by itself.
func killAll() {
	for _, node := range running() {
		exec.Command(os.Getenv("DRD"), "fault", "kill", name(node)).Run() // It may have exited.
	}
}

// --- clients ---

func retry(what string, try func() error) {
	deadline := time.Now().Add(30 * time.Second)
	for err := try(); err != nil; err = try() {
		if time.Now().After(deadline) {
			check(fmt.Errorf("%s: %v", what, err))
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// inBackground has each of the clients call step until the returned function is called.
func inBackground(clients int, pause time.Duration, step func(client, round int)) (finish func()) {
	done := make(chan struct{})
	var all sync.WaitGroup
	all.Add(clients)
	for client := 0; client < clients; client++ {
		go func(client int) {
			defer all.Done()
			for round := 0; ; round++ {
				select {
				case <-done:
					return
				case <-time.After(pause):
					step(client, round)
				}
			}
		}(client)
	}
	return func() { close(done); all.Wait() }
}

// answerCommands serves one command per connection: a line of words. The answer is "ok" or an error.
func answerCommands(node int, run func(words []string) error) {
	listener, err := net.Listen("tcp", clientAddress(node))
	check(err)
	for {
		conn, err := listener.Accept()
		check(err)
		go func() {
			defer conn.Close()
			line, err := bufio.NewReader(conn).ReadString('\n')
			if err == nil {
				err = run(strings.Fields(line))
			}
			if err == nil {
				fmt.Fprintln(conn, "ok")
			} else {
				fmt.Fprintln(conn, err)
			}
		}()
	}
}

func send(node int, command string) error {
	conn, err := net.Dial("tcp", clientAddress(node))
	if err != nil {
		return err
	}
	defer conn.Close()

	conn.SetDeadline(time.Now().Add(time.Second))
	fmt.Fprintln(conn, command)
	answer, err := bufio.NewReader(conn).ReadString('\n')
	if err == nil && answer != "ok\n" {
		err = errors.New(strings.TrimSpace(answer))
	}
	return err
}

// command tries each running server until one has done it, and returns that server.
func command(format string, args ...interface{}) (node int) {
	line := fmt.Sprintf(format, args...)
	retry(line, func() (err error) {
		for _, node = range running() {
			if err = send(node, line); err == nil {
				break
			}
		}
		return err
	})
	return node
}

var puts int

// put writes count values, and returns the leader.
func put(count int) (leader int) {
	for ; count > 0; count-- {
		puts++
		leader = command("put value%d", puts)
	}
	return leader
}

// awaitCaughtUp waits until the servers have applied a new value.
func awaitCaughtUp(nodes ...int) {
	put(1)
	for _, node := range nodes {
		retry(name(node)+" catches up", func() error { return send(node, fmt.Sprint("has value", puts)) })
	}
}
