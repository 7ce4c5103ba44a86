// Package drd reports the Raft state of a node to DRD. It works with and without cgo. See docs/marks.md.
package drd

import (
	"runtime"
	"syscall"
	"unsafe"
)

const markCall = 0x44524401

var recorded = call(nil)

func call(mark *[6]uint64) bool {
	_, _, failed := syscall.RawSyscall(syscall.SYS_PRCTL, markCall, uintptr(unsafe.Pointer(mark)), 0)
	return failed == 0
}

func mark(kind, a, b, c uint64, text []byte) {
	if !recorded {
		return
	}
	m := [6]uint64{kind, a, b, c, 0, uint64(len(text))}
	if len(text) > 0 {
		m[4] = uint64(uintptr(unsafe.Pointer(&text[0])))
	}
	call(&m)
	runtime.KeepAlive(text)
}

func digest(content []byte) uint64 { // drd_digest of drd.h
	value := uint64(14695981039346656037)
	for _, b := range content {
		value = (value ^ uint64(b)) * 1099511628211
	}
	return value
}

// Of is one of several nodes in this process: drd.Of(3).Vote(7, 1). Of(0) is the process itself.
type Of uint64

func (n Of) Term(term uint64)                { mark(uint64(n)<<8|1, term, 0, 0, nil) }
func (n Of) Vote(term, candidate uint64)     { mark(uint64(n)<<8|2, term, candidate, 0, nil) }
func (n Of) Role(term, role uint64)          { mark(uint64(n)<<8|3, term, role, 0, nil) }
func (n Of) Truncate(last uint64)            { mark(uint64(n)<<8|5, last, 0, 0, nil) }
func (n Of) Commit(index uint64)             { mark(uint64(n)<<8|6, index, 0, 0, nil) }
func (n Of) Apply(index, term, state uint64) { mark(uint64(n)<<8|7, index, term, state, nil) }
func (n Of) Append(index, term uint64, content []byte) {
	if recorded {
		mark(uint64(n)<<8|4, index, term, digest(content), content)
	}
}

func Node(number uint64)                        { mark(10, number, 0, 0, nil) }
func Text(words string)                         { mark(11, 0, 0, 0, []byte(words)) }
func Term(term uint64)                          { Of(0).Term(term) }
func Vote(term, candidate uint64)               { Of(0).Vote(term, candidate) }
func Role(term, role uint64)                    { Of(0).Role(term, role) }
func Truncate(last uint64)                      { Of(0).Truncate(last) }
func Commit(index uint64)                       { Of(0).Commit(index) }
func Apply(index, term, state uint64)           { Of(0).Apply(index, term, state) }
func Append(index, term uint64, content []byte) { Of(0).Append(index, term, content) }
