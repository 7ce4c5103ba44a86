// Three servers with JetStream elect the leader of their meta group, and change it.
package main

import (
	"fmt"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

func main() {
	var servers []*server.Server
	for i := range 3 {
		s, err := server.NewServer(&server.Options{ServerName: fmt.Sprint("n", i), Host: "127.0.0.1", Port: -1, NoSigs: true,
			JetStream: true, StoreDir: fmt.Sprint("data", i),
			Cluster: server.ClusterOpts{Name: "c", Host: "127.0.0.1", Port: 6220 + i},
			Routes:  server.RoutesFromStr("nats://127.0.0.1:6220,nats://127.0.0.1:6221,nats://127.0.0.1:6222")})
		if err != nil {
			panic(err)
		}
		s.Start()
		servers = append(servers, s)
	}
	time.Sleep(10 * time.Second) // simulated time
	for _, s := range servers {
		if s.JetStreamIsLeader() {
			s.Shutdown()
			break
		}
	}
	time.Sleep(10 * time.Second)
}
