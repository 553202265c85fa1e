package erasecount

import (
	"strconv"
	"testing"
)

func TestErasures_limit(t *testing.T) {
	t.Parallel()
	e := OfAll(3)
	for i := range maxNumberedAccounts {
		e.Begin([]string{strconv.Itoa(i)})
	}
	e.Begin([]string{"7"})
	if first, again, other := e.Last("0"), e.Last("7"), e.Last("bank"); first != 4 || again != e.Count() || other != 3 {
		t.Errorf("at the limit, the last erasures are %d, %d and %d of %d", first, again, other, e.Count())
	}
	e.Begin([]string{"one more"})
	read := OfAll(e.Count())
	if err := read.Read(e.Append(nil)); err != nil {
		t.Fatal(err)
	}
	if first, second, other := read.Last("0"), read.Last("1"), read.Last("bank"); first != 4 || second != 5 || other != 4 {
		t.Errorf("above the limit, the last erasures are %d, %d and %d", first, second, other)
	}
	read.Begin(nil)
	if read.Last("1") != read.Count() {
		t.Error("an erasure without accounts does not count for all")
	}
}
