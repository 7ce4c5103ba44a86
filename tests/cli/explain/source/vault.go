// A program that keeps secrets in many ways, and then fails. Each secret from its file contains "Zq7".
package main

import (
	"os"
	"strings"
)

type login struct{ user string }

type vault struct {
	key         string
	signingKey  string
	ACCESS_KEY  []byte
	credentials login
	secrets     []login
	settings    map[string]string
	boxed       interface{}
	url         string
	middle      [15]byte
	tail        string
}

var kept *vault

//go:noinline
func (v *vault) fill(word string) {
	v.key = "ordinary"
	v.signingKey = word
	v.ACCESS_KEY = []byte(word)
	v.credentials.user = word
	v.secrets = append(v.secrets, login{word})
	v.settings["db-password"] = word
	v.boxed = struct{ Passwd string }{word}
	v.url = "db://ann:" + word + "@host"
	copy(v.middle[:], os.Getenv("API_TOKEN")[3:])
	v.tail = os.Getenv("API_TOKEN")[9:]
}

//go:noinline
func (v *vault) check() {
	if v.signingKey == v.credentials.user && v.tail != v.key && v.ACCESS_KEY[0] != 0 {
		panic("locked")
	}
}

func main() {
	kept = &vault{settings: map[string]string{}}
	text, _ := os.ReadFile("words")
	for _, word := range strings.Fields(string(text)) {
		kept.fill(word)
	}
	println("filled")
	kept.check()
}
