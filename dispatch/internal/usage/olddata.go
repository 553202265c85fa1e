package usage

// Releases up to 0.5 counted events without deliveries by a command of their own, which could be repeated.

import (
	"slices"

	"example.com/belfry/dispatch/codec"
)

// maxSenders is how many processes Senders remembers. It is part of the replicated rules.
const maxSenders = 256

type sender struct{ id, number uint64 }

// Senders has the number of the last command of each process that has sent counts, oldest first.
type Senders []sender

// Advance reports whether the command with this number is new for the process id, and remembers the number.
func (s *Senders) Advance(id, number uint64) bool {
	if i := slices.IndexFunc(*s, func(x sender) bool { return x.id == id }); i >= 0 {
		if (*s)[i].number >= number {
			return false
		}
		*s = slices.Delete(*s, i, i+1)
	}
	*s = append(slices.Delete(*s, 0, max(0, len(*s)+1-maxSenders)), sender{id, number})
	return true
}

// Append encodes s.
func (s *Senders) Append(b []byte) []byte {
	for _, x := range *s {
		b = codec.AppendUint(codec.AppendUint(b, x.id), x.number)
	}
	return b
}

// Read is the inverse of Append.
func (s *Senders) Read(b []byte) error {
	r := codec.NewReader(b)
	for *s = nil; r.More(); {
		*s = append(*s, sender{r.Uint(), r.Uint()})
	}
	return r.Done()
}
