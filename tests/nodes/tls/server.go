// The server of node.py on Go's crypto/tls. Its argument is the number of connections.
package main

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"strconv"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func serve(connection net.Conn, config *tls.Config) {
	piece := make([]byte, 1000)
	_, err := connection.Read(piece[:1])
	check(err)
	secure := tls.Server(connection, config)
	defer secure.Close()

	var got []byte
	for len(got) < 6 || !bytes.HasSuffix(got[:len(got)-1], []byte("\xa4Term")) || got[len(got)-1] >= 0x80 {
		n, err := secure.Read(piece)
		check(err)
		got = append(got, piece[:n]...)
	}
	_, err = secure.Write(append([]byte("\xa0\x83\xa7LastLog\x00\xa7Success\xc2\xa4Term"), got[len(got)-1]))
	check(err)
}

func main() {
	certificate, err := tls.LoadX509KeyPair("cert.pem", "key.pem")
	check(err)
	config := &tls.Config{Certificates: []tls.Certificate{certificate}}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)
	for left, _ := strconv.Atoi(os.Args[1]); left > 0; left-- {
		connection, err := listener.Accept()
		check(err)
		serve(connection, config)
	}
}
