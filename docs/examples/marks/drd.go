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

// Digest is drd_digest of drd.h.
func Digest(content []byte) uint64 {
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
		mark(uint64(n)<<8|4, index, term, Digest(content), content)
	}
}

func (n Of) mark(kind, a, b, c uint64, text string) {
	if recorded {
		mark(uint64(n)<<8|kind, a, b, c, []byte(text))
	}
}

func (n Of) Snapshot(index, term, state uint64)         { n.mark(8, index, term, state, "") }
func (n Of) Configuration(index uint64, members string) { n.mark(9, index, 0, 0, members) }
func (n Of) Stop()                                      { n.mark(21, 0, 0, 0, "") }

// Client requests and their results. A value is a Digest, or 0 if the key does not exist.

func (n Of) Read(request uint64, key string)                { n.mark(12, request, 0, 0, key) }
func (n Of) Write(request uint64, key string, entry uint64) { n.mark(13, request, 0, entry, key) }
func (n Of) Put(request uint64, key string, value, entry uint64) {
	n.mark(15, request, value, entry, key)
}
func (n Of) Delete(request uint64, key string, entry uint64) { n.mark(16, request, 0, entry, key) }
func (n Of) Expect(request, value uint64)                    { n.mark(17, request, value, 0, "") }
func (n Of) Result(request, index, value uint64)             { n.mark(14, request, index, value, "") }
func (n Of) Mismatch(request, index uint64)                  { n.mark(18, request, index, 0, "") }
func (n Of) Rejected(request uint64)                         { n.mark(19, request, 0, 0, "") }

func Node(number uint64)                         { mark(10, number, 0, 0, nil) }
func Text(words string)                          { mark(11, 0, 0, 0, []byte(words)) }
func Term(term uint64)                           { Of(0).Term(term) }
func Vote(term, candidate uint64)                { Of(0).Vote(term, candidate) }
func Role(term, role uint64)                     { Of(0).Role(term, role) }
func Truncate(last uint64)                       { Of(0).Truncate(last) }
func Commit(index uint64)                        { Of(0).Commit(index) }
func Apply(index, term, state uint64)            { Of(0).Apply(index, term, state) }
func Append(index, term uint64, content []byte)  { Of(0).Append(index, term, content) }
func Snapshot(index, term, state uint64)         { Of(0).Snapshot(index, term, state) }
func Configuration(index uint64, members string) { Of(0).Configuration(index, members) }
func Stop()                                      { Of(0).Stop() }

func Read(request uint64, key string)                     { Of(0).Read(request, key) }
func Write(request uint64, key string, entry uint64)      { Of(0).Write(request, key, entry) }
func Put(request uint64, key string, value, entry uint64) { Of(0).Put(request, key, value, entry) }
func Delete(request uint64, key string, entry uint64)     { Of(0).Delete(request, key, entry) }
func Expect(request, value uint64)                        { Of(0).Expect(request, value) }
func Result(request, index, value uint64)                 { Of(0).Result(request, index, value) }
func Mismatch(request, index uint64)                      { Of(0).Mismatch(request, index) }
func Rejected(request uint64)                             { Of(0).Rejected(request) }
