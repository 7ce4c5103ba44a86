// One election among three nodes, as a Go program makes its calls. The voter has a bug: it votes for everyone who asks.
//
//	ballot voter FILE          node 3; writes its address to FILE, and serves until it is killed
//	ballot candidate FILE ID   node 1 or 2; asks the voter, and waits five seconds for the answer
package main

// #include <drd/drd.h>
// static void begin(int id) { drd_node(id); drd_configuration(0, "1 2 3"); drd_term(1); }
import "C"

import (
	"fmt"
	"log"
	"net"
	"os"
	"runtime"
	"strconv"
	"time"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func voter(file string) {
	C.begin(3)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	check(os.WriteFile(file+".new", []byte(listener.Addr().String()), 0600))
	check(os.Rename(file+".new", file))
	for {
		connection, err := listener.Accept()
		check(err)
		var id int
		if _, err := fmt.Fscanf(connection, "elect %d\n", &id); err == nil {
			C.drd_vote(1, C.uint64_t(id))
			fmt.Fprintln(connection, "granted")
		}
		connection.Close()
	}
}

func candidate(file string, id int) {
	address, err := os.ReadFile(file)
	for end := time.Now().Add(time.Minute); err != nil && time.Now().Before(end); address, err = os.ReadFile(file) {
		time.Sleep(10 * time.Millisecond)
	}
	check(err)

	C.begin(C.int(id))
	C.drd_role(1, C.DRD_CANDIDATE)
	C.drd_vote(1, C.uint64_t(id))
	connection, err := net.DialTimeout("tcp", string(address), 5*time.Second)
	if err != nil {
		return
	}
	check(connection.SetDeadline(time.Now().Add(5 * time.Second)))
	fmt.Fprintf(connection, "elect %d\n", id)
	var answer string
	if _, err := fmt.Fscanln(connection, &answer); err == nil {
		C.drd_role(1, C.DRD_LEADER)
		fmt.Println(id, "leads")
	}
}

func main() {
	runtime.LockOSThread() // marks belong to the node of their thread
	if os.Args[1] == "voter" {
		voter(os.Args[2])
	}
	id, err := strconv.Atoi(os.Args[3])
	check(err)
	candidate(os.Args[2], id)
}
