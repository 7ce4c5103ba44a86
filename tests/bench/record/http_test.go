// A threaded Go test for record.py: WINDOW goroutines send requests to an HTTP server in the same process.
// The load ends after COMMANDS requests or LOAD_LASTS seconds, whichever comes first.
package record

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"sort"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func setting(t *testing.T, name string) float64 {
	value, err := strconv.ParseFloat(os.Getenv(name), 64)
	if err != nil {
		t.Fatal(name, err)
	}
	return value
}

func get(client *http.Client, url, want string) error {
	response, err := client.Get(url + want)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && string(body) != want {
		return fmt.Errorf("got %q, want %q", body, want)
	}
	return err
}

func TestEcho(t *testing.T) {
	clients, commands := int(setting(t, "WINDOW")), int64(setting(t, "COMMANDS"))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, r.URL.Path)
	}))
	defer server.Close()
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: clients}}

	var sent int64
	var group sync.WaitGroup
	took := make([][]int, clients)
	begin := time.Now()
	end := begin.Add(time.Duration(setting(t, "LOAD_LASTS") * float64(time.Second)))
	for i := range took {
		group.Add(1)
		go func(own *[]int) {
			defer group.Done()
			for now := time.Now(); now.Before(end); {
				number := atomic.AddInt64(&sent, 1)
				if number > commands {
					return
				}
				if err := get(client, server.URL, fmt.Sprint("/", number)); err != nil {
					t.Error(err)
					return
				}
				before := now
				now = time.Now()
				*own = append(*own, int(now.Sub(before).Microseconds()))
			}
		}(&took[i])
	}
	group.Wait()
	seconds := time.Since(begin).Seconds()

	var all []int
	for _, own := range took {
		all = append(all, own...)
	}
	sort.Ints(all)
	fmt.Printf("commands=%d rate=%.0f p99_us=%d\n", len(all), float64(len(all))/seconds, all[len(all)*99/100])
}
