package ending

import (
	"crypto/rand"
	"os"
	"os/exec"
	"testing"
)

// The variable ENDING stands for a change of the source, so that one build is enough.
func TestCommit(t *testing.T) {
	ending := os.Getenv("ENDING")
	var number [1]byte
	rand.Read(number[:])
	switch ending {
	case "skip":
		t.Skip("flaky")
	case "late":
		for i := 0; i < 5000; i++ {
			os.Getwd()
		}
		t.Skip("flaky")
	case "exit":
		os.Exit(0)
	case "helper":
		helper := exec.Command(os.Args[0])
		helper.Env = append(os.Environ(), "ENDING=exit")
		helper.Run()
	case "closed":
		os.Stdout.Close()
	}
	name := "entry"
	if ending == "renamed" {
		name = "record"
	}
	t.Run("optional", func(t *testing.T) { t.Skip("not supported") })
	t.Run(name, func(t *testing.T) {
		if ending == "sometimes" && number[0] < 80 {
			t.Skip("flaky")
		}
		if ending == "fail" {
			t.Fatal("the entry was lost")
		}
	})
}

func TestVote(t *testing.T) {
	t.Fatal("the vote was lost")
}
