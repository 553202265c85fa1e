package webhook

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// sharing is a cluster of senders that share the refresh token of one setting, and
// the authorization server, which replaces that at every use.
type sharing struct {
	*issuer

	mu      sync.Mutex
	owner   *Sender // nil: it cannot be reached
	stored  string
	using   bool
	ends    int   // calls of End
	endErr  error // of the next ones
	issued  int
	invalid bool // the grant is revoked
	answer  func() answerOf
}

// node is what one sender sees of it.
type node struct {
	*sharing
	self *Sender
}

func (n *node) Ask(ctx context.Context, d *Destination, refused TokenSum) (Token, bool, error) {
	n.mu.Lock()
	owner := n.owner
	n.mu.Unlock()
	switch owner {
	case nil:
		return Token{}, false, errors.New("away")
	case n.self:
		return Token{}, true, nil
	}
	return owner.Token(ctx, d, refused), false, nil
}

func (n *node) Begin(context.Context, *Destination) (model.Secret, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.using {
		return model.Secret{}, errors.New("in use")
	}
	n.using = true
	return model.NewSecret(n.stored), nil
}

func (n *node) End(_ context.Context, _ *Destination, used, next model.Secret) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ends++
	if n.endErr != nil {
		return n.endErr
	}
	n.using = false
	if !next.IsZero() && n.stored == used.Reveal() {
		n.stored = next.Reveal()
	}
	return nil
}

func (n *sharing) token(a dispatchtest.Arrival) answerOf {
	form, err := url.ParseQuery(string(a.Body))
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.answer != nil {
		return n.answer()
	}
	if form.Get("grant_type") == model.GrantRefreshToken {
		if n.invalid = n.invalid || err != nil || form.Get("refresh_token") != fmt.Sprint("r", n.issued); n.invalid {
			return answerOf{Status: 400, Body: []byte(`{"error":"invalid_grant"}`)}
		}
	}
	n.issued++
	return answerOf{Delay: time.Second, Body: fmt.Appendf(nil, `{"access_token":"t%d","expires_in":100,"refresh_token":"r%d"}`, n.issued, n.issued)}
}

// kept is the refresh token that is stored, after so many calls of End.
func (n *sharing) kept() (string, int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.stored, n.ends
}

func (n *sharing) set(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

func (n *sharing) destination(grant string) *Destination {
	d := n.issuer.destination()
	d.Auth.GrantType, d.Auth.RefreshToken, d.AuthID = grant, model.NewSecret("r0"), "oauth"
	return d
}

func sharingTest(t *testing.T, f func(n *sharing, senders []*Sender)) {
	t.Helper()
	oauthTest(t, func(i *issuer, _ *Sender) {
		n := &sharing{issuer: i, stored: "r0"}
		i.On("/token", answerOf{By: n.token})
		var senders []*Sender
		for range 3 {
			one := &node{sharing: n}
			one.self = newSender(i.t, i.Receiver, func(o *SenderOptions) { o.Renewals = one })
			senders = append(senders, one.self)
		}
		n.owner = senders[0]
		f(n, senders)
	})
}

// All nodes deliver with the token that one has asked for, and it is renewed when
// it is due or was refused.
func TestRenewals_shared(t *testing.T) {
	t.Parallel()
	for _, grant := range []string{model.GrantRefreshToken, model.GrantClientCredentials} {
		t.Run(grant, func(t *testing.T) {
			t.Parallel()
			sharingTest(t, func(n *sharing, senders []*Sender) {
				t := n.t
				all := func(tokens int, bearer string) {
					t.Helper()
					var wg sync.WaitGroup
					for _, s := range senders {
						for range 5 {
							wg.Go(func() { wantClass(t, send(t, s, n.destination(grant)), ClassOK) })
						}
					}
					wg.Wait()
					if got, _, last := n.requests(); got != tokens || last != bearer {
						t.Fatalf("%d token requests, the last token %q; want %d, %q", got, last, tokens, bearer)
					}
				}
				all(1, "t1")
				time.Sleep(70 * time.Second)
				all(1, "t1")
				time.Sleep(10 * time.Second)
				all(2, "t2")
				// A node that is not the owner meets a webhook that does not take it.
				n.Script(answerOf{Status: 401}, answerOf{})
				wantClass(t, send(t, senders[2], n.destination(grant)), ClassOK)
				if got, _, last := n.requests(); got != 3 || last != "t3" {
					t.Errorf("%d token requests, the last token %q", got, last)
				}
				// Another owner goes on where the first one was.
				n.set(func() { n.owner = senders[1] })
				time.Sleep(80 * time.Second)
				all(4, "t4")
				if kept, _ := n.kept(); grant == model.GrantRefreshToken && kept != "r4" {
					t.Errorf("%q is stored", kept)
				}
			})
		})
	}
}

// Without the node that renews tokens a delivery waits where a refresh token could be
// used twice, and else gets a token of its own.
func TestRenewals_ownerAway(t *testing.T) {
	t.Parallel()
	sharingTest(t, func(n *sharing, senders []*Sender) {
		t := n.t
		d := n.destination(model.GrantRefreshToken)
		wantClass(t, send(t, senders[1], d), ClassOK)
		n.set(func() { n.owner = nil })
		time.Sleep(79 * time.Second)
		wantClass(t, send(t, senders[1], d), ClassOK) // the token still counts
		res := send(t, senders[2], d)
		if !res.Unsent || res.Error != errNoRenewer.text {
			t.Errorf("%+v", res)
		}
		wantClass(t, send(t, senders[2], n.destination(model.GrantClientCredentials)), ClassOK)
		n.set(func() { n.owner, n.using = senders[2], true })
		if res = send(t, senders[1], d); !res.Unsent || res.Error != errRenewing.text {
			t.Errorf("while another node uses the refresh token: %+v", res)
		}
		n.set(func() { n.using, n.stored = false, "r2" })
		wantClass(t, send(t, senders[1], d), ClassOK)
	})
}

// What the owner is told of a token request is what all nodes say, and it is not asked
// again at once.
func TestRenewals_refused(t *testing.T) {
	t.Parallel()
	sharingTest(t, func(n *sharing, senders []*Sender) {
		t := n.t
		n.set(func() {
			n.answer = func() answerOf { return answerOf{Status: 400, Body: []byte(`{"error":"invalid_grant"}`)} }
		})
		for range 3 {
			for _, s := range senders {
				res := send(t, s, n.destination(model.GrantRefreshToken))
				wantError(t, res, ClassAuth, "token request: the token endpoint returned 400 (invalid_grant)"+textNewRefreshToken)
			}
		}
		n.want(t, 1, 0, "")
		n.set(func() { n.answer = nil })
		time.Sleep(minTokenBackoff)
		for _, s := range senders {
			wantClass(t, send(t, s, n.destination(model.GrantRefreshToken)), ClassOK)
		}
	})
}

// INV webhook-refresh-token-stored.
func TestRenewals_storedFirst(t *testing.T) {
	t.Parallel()
	sharingTest(t, func(n *sharing, senders []*Sender) {
		t := n.t
		n.set(func() { n.endErr = errors.New("no quorum") })
		done := make(chan Result)
		go func() { done <- send(t, senders[0], n.destination(model.GrantRefreshToken)) }()
		time.Sleep(time.Minute)
		_, tries := n.kept()
		if _, deliveries, _ := n.requests(); deliveries > 0 || tries < 50 {
			t.Errorf("%d deliveries before the refresh token was stored, %d tries", deliveries, tries)
		}
		n.set(func() { n.endErr = nil })
		wantClass(t, <-done, ClassOK)
		n.want(t, 1, 1, "t1")

		// A node that stops lets the request end and stores what came of it.
		time.Sleep(80 * time.Second)
		go func() { done <- send(t, senders[0], n.destination(model.GrantRefreshToken)) }()
		time.Sleep(time.Millisecond)
		if err := senders[0].Close(); err != nil {
			t.Fatal(err)
		}
		<-done
		if kept, _ := n.kept(); kept != "r2" {
			t.Errorf("%q is stored after the sender has closed", kept)
		}
		// One that cannot store it says so when it stops, and does not wait for ever.
		n.set(func() { n.owner, n.endErr = senders[1], errors.New("no quorum") })
		go func() { done <- send(t, senders[1], n.destination(model.GrantRefreshToken)) }()
		time.Sleep(2 * time.Second)
		began := time.Now()
		if err := senders[1].Close(); err != nil || time.Since(began) != closeGrace {
			t.Errorf("closed after %s: %v", time.Since(began), err)
		}
		if res := <-done; !res.Unsent || res.Error != errNotStored.text {
			t.Errorf("%+v", res)
		}
	})
}
