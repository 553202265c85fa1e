package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/model"
)

// reasons are why this node has not joined a cluster yet, by peer address. Each is
// logged once, and again when it changes.
type reasons struct {
	log hclog.Logger

	mu   sync.Mutex
	why  map[string]string // no more addresses than bootstrapper.joinAddresses has
	said map[string]string // by warn
}

func newReasons(log hclog.Logger) reasons {
	return reasons{log: log, why: map[string]string{}, said: map[string]string{}}
}

func (r *reasons) say(addr, why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.why[addr] == why {
		return
	}
	r.why[addr] = why
	r.log.Info("this node does not belong to a cluster yet", "through", addr, "reason", why)
}

// forget clears them all: the node has joined a cluster.
func (r *reasons) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.why)
}

// warn logs an error about the node at addr once, until its text changes.
func (r *reasons) warn(addr, why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.said[addr] == why {
		return
	}
	if len(r.said) >= MaxMembers {
		clear(r.said)
	}
	r.said[addr] = why
	r.log.Error(why)
}

func (r *reasons) clear(addr string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.why, addr)
}

// wrap adds the reasons to err.
func (r *reasons) wrap(err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make([]string, 0, len(r.why))
	for addr, why := range r.why {
		all = append(all, addr+": "+why)
	}
	if len(all) == 0 {
		return err
	}
	slices.Sort(all)
	return fmt.Errorf("%w; %s", err, strings.Join(all, "; "))
}

// reason returns the text of an error without the parts that differ each time, such as
// the port of a connection: its message and the innermost error.
func reason(err error) string {
	text := err.Error()
	if e, ok := errors.AsType[*model.Error](err); ok {
		text = e.Message
	}
	if root := rootOf(err); root != err && !strings.Contains(text, root.Error()) { //nolint:errorlint // is it the same one
		text += ": " + root.Error()
	}
	return text
}

// rootOf returns the innermost error.
func rootOf(err error) error {
	for {
		var next error
		switch e := err.(type) { //nolint:errorlint // it goes through all
		case interface{ Unwrap() error }:
			next = e.Unwrap()
		case interface{ Unwrap() []error }:
			if all := e.Unwrap(); len(all) > 0 {
				next = all[len(all)-1]
			}
		}
		if next == nil {
			return err
		}
		err = next
	}
}
