// Values that change in place.
package main

type box struct {
	reused, grown, long []byte
	numbers             []int
}

var kept *box

//go:noinline
func (b *box) show() { println(len(b.reused)) }

func main() {
	buffer := []byte("old")
	b := &box{reused: buffer, long: make([]byte, 200)}
	kept = b
	b.show()
	copy(buffer, "new")
	b.long[100] = 1
	for i := 0; i < 3; i++ {
		b.numbers = append(b.numbers, i+1)
	}
	for i := 0; i < 3; i++ {
		b.grown = append(b.grown, 'a')
	}
	b.show()
}
