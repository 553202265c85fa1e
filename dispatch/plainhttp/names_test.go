package plainhttp

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

var listed = webhook.PlainRule{RequireHTTPS: true, Allow: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}

func (v *shop) save(s *Set, id, url string) {
	v.profiles[id] = model.Profile{Account: account.ID, ID: id, URL: url}
	s.Committed(v, model.ChangeSet{Changes: []model.Change{{Entity: model.EntityProfile, Account: account.ID, ID: id}}})
}

// A profile with a host name is held unless the name's last good lookup has allowed it.
func TestSet_names(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		v, s := &shop{profiles: map[string]model.Profile{}}, New(listed)
		var inside, broken atomic.Bool
		var releases atomic.Int32
		want := func(when string, held bool, released int32) {
			t.Helper()
			synctest.Wait()
			if s.Has(account.ID, "named") != held || (len(s.Profiles("")) == 1) != held || releases.Load() != released {
				t.Errorf("%s: %+v after %d releases", when, s.Profiles(""), releases.Load())
			}
		}
		v.save(s, "address", "http://10.0.0.1/")
		v.save(s, "named", "http://hooks.internal/")
		want("before the lookup", true, 0)
		inside.Store(true)
		go s.Run(t.Context(), func(context.Context, string) (bool, error) {
			if broken.Load() {
				return false, errors.New("no answer")
			}
			return inside.Load(), nil
		}, func() { releases.Add(1) })
		want("inside", false, 1)
		v.save(s, "named", "http://other.internal/")
		want("a new name", false, 2)

		inside.Store(false)
		broken.Store(true)
		time.Sleep(lookUpInterval)
		want("a failed lookup", false, 2)
		broken.Store(false)
		time.Sleep(lookUpInterval - time.Nanosecond)
		want("before the next lookup", false, 2)
		time.Sleep(time.Nanosecond)
		want("outside", true, 2)
	})
}

func TestSet_maxLookUps(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		v, s := &shop{profiles: map[string]model.Profile{}}, New(listed)
		for i := range maxLookUps + 1 {
			v.save(s, fmt.Sprint(i), fmt.Sprintf("http://h%d.internal/", i))
		}
		var begun atomic.Int32
		go s.Run(t.Context(), func(ctx context.Context, _ string) (bool, error) {
			begun.Add(1)
			<-ctx.Done()
			return false, ctx.Err()
		}, func() {})
		synctest.Wait()
		if begun.Load() != maxLookUps {
			t.Errorf("%d lookups at once", begun.Load())
		}
	})
}
