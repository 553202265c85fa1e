package webhook

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// forbidding is an issuer whose webhook answers 403 to revoked tokens and to some events.
type forbidding struct {
	*issuer
	issued, revoked atomic.Int64
}

func forbiddenTest(t *testing.T, f func(i *forbidding, s *Sender)) {
	t.Helper()
	oauthTest(t, func(is *issuer, s *Sender) {
		i := &forbidding{issuer: is}
		i.On("/token", answerOf{By: func(dispatchtest.Arrival) answerOf {
			return answerOf{Body: fmt.Appendf(nil, `{"access_token":"t%d","expires_in":86400}`, i.issued.Add(1))}
		}})
		i.Always(answerOf{By: func(a dispatchtest.Arrival) answerOf {
			n, _ := strconv.ParseInt(strings.TrimPrefix(a.Header.Get("Authorization"), "Bearer t"), 10, 64)
			if n <= i.revoked.Load() || string(a.Body) == "bad" {
				return answerOf{Status: http.StatusForbidden}
			}
			return answerOf{}
		}})
		f(i, s)
	})
}

func (i *forbidding) revoke() { i.revoked.Store(i.issued.Load()) }

func (i *forbidding) sendBad(s *Sender) Result {
	r := request(i.destination())
	r.Body = []byte("bad")
	return s.Send(i.t.Context(), r)
}

// A revoked token costs no attempt, unless it is the second within a second.
func TestOAuth_forbidden(t *testing.T) {
	t.Parallel()
	forbiddenTest(t, func(i *forbidding, s *Sender) {
		t, d := i.t, i.destination()
		wantClass(t, send(t, s, d), ClassOK)
		for n := range 3 {
			time.Sleep(helpedWait)
			i.revoke()
			wantClass(t, send(t, s, d), ClassOK)
			i.want(t, 2+n, 3+2*n, fmt.Sprint("t", 2+n))
		}
		i.revoke()
		if res := send(t, s, d); res.StatusCode != http.StatusForbidden || res.NewTokenIn != helpedWait || res.Pause != 0 {
			t.Errorf("%+v", res)
		}
		time.Sleep(helpedWait)
		wantClass(t, send(t, s, d), ClassOK)

		// A 403 that counts as success is one.
		time.Sleep(time.Hour)
		i.revoke()
		d.ResponseRegex = "403"
		wantClass(t, send(t, s, d), ClassOK)
		i.want(t, 5, 11, "t5")
	})
}

// INV webhook-refused-token-renewed-once, also where other events are accepted in between.
func TestOAuth_forbiddenPace(t *testing.T) {
	t.Parallel()
	for _, others := range []bool{false, true} {
		forbiddenTest(t, func(i *forbidding, s *Sender) {
			t := i.t
			for n, seconds := range []int{2, 4, 8, 16, 32, 64, 128, 256, 300, 300} {
				wait := time.Duration(seconds) * time.Second
				for k, left := range []time.Duration{wait, 1} {
					var due time.Duration
					if others && k > 0 { // it has taken this token, which may be revoked by now
						due = time.Millisecond
					}
					if res := i.sendBad(s); res.StatusCode != http.StatusForbidden || res.Pause != 0 || res.NewTokenIn != due {
						t.Fatalf("round %d: %+v", n, res)
					}
					if others {
						wantClass(t, send(t, s, i.destination()), ClassOK)
					}
					if got := i.issued.Load(); got != int64(2+n) {
						t.Fatalf("round %d: %d tokens", n, got)
					}
					time.Sleep(max(left-1, 1))
				}
			}
			// Saving the setting ends the wait.
			i.sendBad(s)
			i.revoke()
			d := i.destination()
			d.Auth.Version++
			wantClass(t, send(t, s, d), ClassOK)
		})
	}
}

// A 403 for one event takes no token away while the endpoint gives no other, on any node.
func TestOAuth_forbiddenKeepsToken(t *testing.T) {
	t.Parallel()
	for _, k := range []int{0, 1} { // the node that renews, and another
		sharingTest(t, func(n *sharing, senders []*Sender) {
			t, d := n.t, n.destination(model.GrantClientCredentials)
			wantClass(t, send(t, senders[k], d), ClassOK)
			n.set(func() { n.answer = func() answerOf { return answerOf{Status: 500} } })
			n.Script(answerOf{Status: http.StatusForbidden})
			wantError(t, send(t, senders[k], d), ClassTemporary, "the server returned 403; token request: the token endpoint returned 500")
			for _, s := range senders {
				wantClass(t, send(t, s, d), ClassOK)
			}
			n.want(t, 2, 5, "t1")
			n.set(func() { n.answer = nil })
			time.Sleep(minTokenBackoff)
			wantClass(t, send(t, senders[k], d), ClassOK)
			n.want(t, 3, 6, "t2")
		})
	}
}
