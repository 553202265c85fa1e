package outbox

import (
	"hash/maphash"
	"slices"
	"sync"
)

// maxFollowed is how many proposals of one command a Following recognises: the latest ones.
const maxFollowed = 64

// followedCommands lists the commands that this process is proposing. They are recognised by a hash of their
// bytes.
type followedCommands struct {
	seed maphash.Seed

	mu   sync.Mutex
	list []*Following
}

// notify passes t to the Following of the command with this hash, and reports whether one was waiting for it.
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

// sharedPayloads returns the payloads that were passed to Following.Share for the command with this hash.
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

// runCallbacks runs the callbacks of the commands that have been applied, unless their proposers already have.
func (all *followedCommands) runCallbacks() {
	all.mu.Lock()
	notified := slices.DeleteFunc(slices.Clone(all.list), func(f *Following) bool { return !f.notified })
	all.mu.Unlock()
	for _, f := range notified {
		f.callback()
	}
}

// Following receives the transitions of a command when this replica applies it, even if the proposal's answer
// is lost. A command that is proposed several times is followed until it is first applied.
type Following struct {
	all      *followedCommands
	applied  chan struct{}
	callback func()
	payloads [][]byte

	// all.mu guards these fields, until notified is set or Stop is called.
	hashes      []uint64
	transitions Transitions
	notified    bool
}

// Follow returns a Following for one command. done is called once with the command's transitions: by Stop, or
// before a flush makes them durable, after which a restart would not apply them again. done must not flush.
func (set *Set) Follow(done func(Transitions)) *Following {
	f := &Following{all: &set.followed, applied: make(chan struct{})}
	f.callback = sync.OnceFunc(func() { done(f.transitions) })
	return f
}

// Share lets this replica keep the payloads of c instead of copies, so their bytes must never change. Call it
// before Encode. Share(nil) drops the references, so that the payloads can be collected.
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

// Encode encodes c for one proposal, and remembers the hash of the bytes to recognise them when they are
// applied.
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

// Applied returns a channel that is closed when the command is applied, before a proposal returns its answer.
// It stays open if the replica receives the command's effect in a snapshot.
func (f *Following) Applied() <-chan struct{} { return f.applied }

// Stop stops following the command, and runs the callback unless a flush has. If the command has not been
// applied, the callback gets no transitions, and a later application is reported to the Witness.
func (f *Following) Stop() {
	f.all.mu.Lock()
	f.hashes = nil // it stays in the list, so that a flush waits for the callback
	f.all.mu.Unlock()
	f.callback()
	f.all.mu.Lock()
	defer f.all.mu.Unlock()
	f.all.list = slices.DeleteFunc(f.all.list, func(x *Following) bool { return x == f })
}
