package kv

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// A node replicates its value too late.
type node struct {
	value string
	next  string
}

func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if value := r.URL.Query().Get("set"); value != "" {
		n.value = value
		if n.next != "" {
			time.AfterFunc(time.Minute, func() { http.Get(n.next + "?set=" + value) })
		}
	}
	io.WriteString(w, n.value)
}

func ask(t *testing.T, url string) string {
	answer, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	return string(body)
}

func TestBothNodesHaveTheValue(t *testing.T) {
	second := httptest.NewServer(&node{value: "red"})
	first := httptest.NewServer(&node{value: "red", next: second.URL})
	ask(t, first.URL+"?set=blue")
	if value := ask(t, second.URL); value != "blue" {
		t.Fatalf("the second node has %s", value)
	}
}
