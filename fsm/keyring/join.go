package keyring

import (
	"context"
	"encoding/json"
	"errors"
	"iter"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

const (
	// MethodSample is the peer call that returns wrapped data keys of some accounts.
	// A node checks its ring against them before it joins.
	MethodSample = "keys.sample"
	// sampledAccounts is how many it returns for each master key: enough to tell a
	// different key from one damaged account. sampledKeys bounds the total.
	sampledAccounts = 3
	sampledKeys     = sampledAccounts * seal.MaxRingKeys
)

type keySample struct {
	DataKeys []sampledKey `json:"dataKeys"`
}

type sampledKey struct {
	Account string       `json:"account"`
	DataKey model.Sealed `json:"dataKey"`
}

// Ask calls the node at a peer address.
type Ask func(ctx context.Context, addr, method string, body []byte) ([]byte, error)

// SampleHandler serves MethodSample. That discloses nothing: wrapped keys need the
// master key, and a peer that may call would get them with the log anyway.
func (k *Keyring) SampleHandler() func(ctx context.Context, from string, body []byte) ([]byte, error) {
	return func(context.Context, string, []byte) ([]byte, error) {
		s, err := k.sample()
		if err != nil {
			return nil, err
		}
		return json.Marshal(s)
	}
}

func (k *Keyring) sample() (keySample, error) {
	out := keySample{DataKeys: []sampledKey{}}
	given := map[uint32]int{}
	err := k.store.View(func(v model.View) error {
		for account, wrapped := range v.DataKeys("") {
			master, ok := seal.WrappedBy(wrapped)
			if !ok || given[master] == sampledAccounts {
				continue
			}
			given[master]++
			out.DataKeys = append(out.DataKeys, sampledKey{account, wrapped})
			if len(out.DataKeys) == sampledKeys {
				return nil
			}
		}
		return nil
	})
	return out, err
}

func (s keySample) all() iter.Seq2[string, model.Sealed] {
	return func(yield func(string, model.Sealed) bool) {
		for _, x := range s.DataKeys {
			if !yield(x.Account, x.DataKey) {
				return
			}
		}
	}
}

// checkMembers runs BeforeJoin early, so that a new node does not report that it serves
// and is then rejected. Members that do not respond now are asked when it joins.
func (k *Keyring) checkMembers(ctx context.Context, members []string, ask Ask) error {
	if !k.newNode {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	for _, member := range members {
		if err := k.BeforeJoin(ctx, member, ask); model.CodeOf(err) == model.CodeInvalid {
			return err
		}
	}
	return nil
}

// BeforeJoin returns CodeInvalid if the ring cannot decrypt the secrets of the member's cluster.
// After any other error the node tries again: it never joins unchecked.
func (k *Keyring) BeforeJoin(ctx context.Context, member string, ask Ask) error {
	r := k.Ring()
	if r == nil {
		return nil // a --dev node, which gets the ring of the cluster
	}
	b, err := ask(ctx, member, MethodSample, []byte("{}"))
	if err != nil {
		return err
	}
	var s keySample
	if err := json.Unmarshal(b, &s); err != nil {
		return err
	}
	if len(s.DataKeys) == 0 {
		return errors.New("the member is still starting and has no account yet")
	}
	if err := r.Fit(s.all()).Err(); err != nil {
		return model.Errorf(model.CodeInvalid, "%s. This node has not joined the cluster", k.mismatch(err))
	}
	return nil
}
