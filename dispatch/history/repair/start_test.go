package repair

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// INV repair-first-after-start.
func TestBuffer_Recover(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.apply(&outbox.Claim{Owner: "n1", Epoch: 2})
		settle := r.accept(1, false)
		settle.Settlements[0].Epoch = 2
		var quorum atomic.Bool
		go r.Recover(r.t.Context(), func(ctx context.Context) error {
			if !quorum.Load() {
				return errors.New("no leader")
			}
			_, _, err := r.group.Propose(ctx, outbox.Encode(settle))
			return err
		})
		began := time.Now()
		if err := r.Recovered(r.t.Context()); model.CodeOf(err) != model.CodeUnavailable || time.Since(began) != recoverWait {
			r.t.Errorf("without a quorum: %v after %v", err, time.Since(began))
		}
		quorum.Store(true)
		if err := r.Recovered(r.t.Context()); err != nil {
			r.t.Errorf("with one: %v", err)
		}
		r.want(1, 0)
	})
}

func TestBuffer_Recovered_overdue(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		time.Sleep(recoverFor - 1)
		if r.Recovered(r.t.Context()) == nil {
			r.t.Error("no read is refused within recoverFor")
		}
		if err := r.Recovered(r.t.Context()); err != nil {
			r.t.Errorf("after it: %v", err)
		}
	})
}

// A read that came before the check lacks the record, whichever node has made it.
func TestBuffer_Recall_anotherNodeWasFaster(t *testing.T) {
	watch(t, 1<<30, func(r *replica) {
		r.deliver(1, true)
		if at := r.Repair(r.t.Context(), []string{"n2"}); at.IsZero() {
			r.t.Error("the reader is not told to read again")
		}
	})
}
