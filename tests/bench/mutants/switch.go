// The build copies this file into each Go package that has a mutant.
package main

import (
	"os"
	"sync"
)

var (
	mutantName   = os.Getenv("MUTANT")
	mutantReport sync.Once
)

func selected(name string) bool { return name == mutantName }

// bug tells the benchmark, on standard output, in which node the bug took effect.
func bug(name string) bool {
	if !selected(name) {
		return false
	}
	mutantReport.Do(func() { os.Stdout.WriteString("effect " + os.Getenv("DRD_NODE") + "\n") })
	return true
}

func either(name string, right, wrong uint64) uint64 {
	if wrong == right || !bug(name) {
		return right
	}
	return wrong
}
