package outbox

import (
	"hash/maphash"
	"slices"
	"sync"
)

// maxFollowed is how many encodings of a command are notified from other commands: the last ones.
const maxFollowed = 64

// followed are the commands that this process is proposing, known by a hash of their bytes.
type followedCommands struct {
	seed maphash.Seed

	mu   sync.Mutex
	list []*Following
}

// tell reports whether somebody follows a command.
func (all *followedCommands) notify(hash uint64, t Transitions) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, f := range all.list {
		if slices.Contains(f.hashes, hash) && !f.notified {
			f.transitions, f.notified = t, true
			close(f.applied)
			return true
		}
	}
	return false
}

// shared returns the payloads that the proposer of a command shares.
func (all *followedCommands) sharedPayloads(hash uint64) [][]byte {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, f := range all.list {
		if slices.Contains(f.hashes, hash) {
			return f.payloads
		}
	}
	return nil
}

// book books the commands that were applied, and whose proposers have not come to that yet.
func (all *followedCommands) runCallbacks() {
	all.mu.Lock()
	notified := slices.DeleteFunc(slices.Clone(all.list), func(f *Following) bool { return !f.notified })
	all.mu.Unlock()
	for _, f := range notified {
		f.callback()
	}
}

// Following learns the transitions of a command when this replica applies it, whatever becomes of the
// answer. A command that is proposed several times is followed until it is first applied.
type Following struct {
	all      *followedCommands
	applied  chan struct{}
	callback func()
	payloads [][]byte

	// all.mu guards these, until notified or Stop.
	hashes      []uint64
	transitions Transitions
	notified    bool
}

// Follow returns a Following for one command. book is called once: by Stop, or before a flush makes the
// transitions durable, after which a restart would not apply them again. It must not flush.
func (set *Set) Follow(done func(Transitions)) *Following {
	f := &Following{all: &set.followed, applied: make(chan struct{})}
	f.callback = sync.OnceFunc(func() { done(f.transitions) })
	return f
}

// Share lets this replica keep the payloads of c instead of copies, so their bytes must never change.
// Call it before Encode; nil takes the offer back, so that they can be collected.
func (f *Following) Share(c *Accept) {
	var payloads [][]byte
	if c != nil {
		payloads = make([][]byte, len(c.Events))
		for i := range c.Events {
			payloads[i] = c.Events[i].Event.Payload
		}
	}
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	f.payloads = payloads
}

// Encode encodes the command for one proposal.
func (f *Following) Encode(c Command) []byte {
	cmd := Encode(c)
	hash := maphash.Bytes(f.all.seed, cmd)
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	if f.hashes == nil {
		f.all.list = append(f.all.list, f)
	}
	f.hashes = append(f.hashes[max(0, len(f.hashes)+1-maxFollowed):], hash)
	return cmd
}

// Applied is closed when the command is applied, before a proposal returns its answer. That does not
// happen if the replica receives the command's effect in a snapshot.
func (f *Following) Applied() <-chan struct{} { return f.applied }

// Stop books the command. If it has not been applied, it has no transitions, and is left to the Witness.
func (f *Following) Stop() {
	f.all.mu.Lock()
	f.hashes = nil // it stays in the list, so that a flush waits for the callback
	f.all.mu.Unlock()
	f.callback()
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	f.all.list = slices.DeleteFunc(f.all.list, func(x *Following) bool { return x == f })
}
