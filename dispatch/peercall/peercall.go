// Package peercall puts one question to several nodes, and answers it, in JSON.
package peercall

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Timeout is how long one node may take to answer a question to all.
const Timeout = 2 * time.Second

// Caller asks another node. CodeNotFound: nothing is known there.
type Caller interface {
	Call(ctx context.Context, nodeID, method string, body []byte) ([]byte, error)
}

// Handler answers a peer call.
type Handler = func(ctx context.Context, from string, body []byte) ([]byte, error)

// Gather asks all peers the same question, hands each answer to take, one at a
// time, and returns, in order, the peers that did not answer. CodeNotFound is an
// answer: nothing is known there. INV query-gaps-named.
func Gather[T any](ctx context.Context, c Caller, peers []string, method string, question any, take func(T)) (unreachable []string) {
	body, err := json.Marshal(question)
	if err != nil {
		return peers
	}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, id := range peers {
		wg.Go(func() {
			var answer T
			b, err := c.Call(ctx, id, method, body)
			if err == nil {
				err = json.Unmarshal(b, &answer)
			}
			mu.Lock()
			defer mu.Unlock()
			switch {
			case model.CodeOf(err) == model.CodeNotFound:
			case err != nil:
				unreachable = append(unreachable, id)
			default:
				take(answer)
			}
		})
	}
	wg.Wait()
	slices.Sort(unreachable)
	return unreachable
}

// Answer makes a Handler of a function on JSON.
func Answer[Q, A any](f func(ctx context.Context, question Q) (A, error)) Handler {
	return func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		var q Q
		if err := json.Unmarshal(body, &q); err != nil {
			return nil, model.Errorf(model.CodeInvalid, "the query cannot be read").WithCause(err)
		}
		a, err := f(ctx, q)
		if err != nil {
			return nil, err
		}
		return event.Marshal(a) // it preserves the bytes of payloads
	}
}
