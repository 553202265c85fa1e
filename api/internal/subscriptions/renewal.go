package subscriptions

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	renewalPath = "/accounts/1/certificates/{certificateId}/renewal"

	// maxRenewalTests is how many connections one request tests, and renewalTestsAtOnce how
	// many of them at a time.
	maxRenewalTests    = 1_000
	renewalTestsAtOnce = 16
	// renewalTestTime bounds all tests of a request, below the timeout of clients.
	renewalTestTime = 20 * time.Second
	// renewalsOfAccount and renewalsOfNode are how many requests may be testing at a time.
	renewalsOfAccount = 2
	renewalsOfNode    = 16
)

// The results of testing a certificate with the webhook of some profiles.
const (
	resultSuccess  = "SUCCESS"
	resultFail     = "FAIL"
	resultUntested = "UNTESTED"
)

// renewalHandler serves the renewal of client certificates.
type renewalHandler struct {
	reader   rest.ConfigReader
	tester   rest.ConnectionTester
	warnings *warner
	logger   hclog.Logger
	writer   rest.ConfigWriter
	testing  *fairshare.Slots
}

func (h *renewalHandler) routes() []rest.Route {
	const manage = model.ScopeSubscriptionsManage
	return []rest.Route{
		{Method: http.MethodPost, Path: renewalPath + "-test", Scope: manage, ReadOnly: true, Linearize: true, Certificates: true, Handle: h.test},
		{Method: http.MethodPost, Path: renewalPath, Scope: manage, Linearize: true, Certificates: true, Handle: h.move},
	}
}

type (
	renewalIn struct {
		NewCertificateID string `json:"newCertificateId" api:"required"`
	}
)

// read gives the renewal that a request names.
func (h *renewalHandler) read(r *rest.Request) (model.Renewal, error) {
	q := r.StrictQuery() // a dryRun must not be ignored
	q.One("consistency")
	if err := q.Err(); err != nil {
		return model.Renewal{}, err
	}
	var in renewalIn
	if err := r.Decode(&in); err != nil {
		return model.Renewal{}, err
	}
	id := r.Param("certificateId")
	if model.CheckID(id) != "" {
		return model.Renewal{}, model.Errorf(model.CodeNotFound, "there is no certificate with this id")
	}
	var v model.Violations
	rest.CheckNewID(&v, "newCertificateId", in.NewCertificateID)
	if in.NewCertificateID == id {
		v.Add("newCertificateId", "must differ from the certificate that is being renewed")
	}
	if err := v.Err(); err != nil {
		return model.Renewal{}, err
	}
	return h.writer.Renewal(r.Caller.Account, id, in.NewCertificateID)
}

// test tries the new certificate wherever the old one is used. The ETag is of what was tried.
func (h *renewalHandler) test(r *rest.Request) error {
	plan, err := h.read(r)
	if err != nil {
		return err
	}
	ctx, leave, err := h.testing.Acquire(r.Context(), plan.New.Account)
	if err != nil {
		return err
	}
	defer leave()
	out := client.RenewalTest{Result: resultSuccess, Tests: connectionsOf(plan)}
	h.tryAll(ctx, plan.New, out.Tests[:min(len(out.Tests), maxRenewalTests)])
	worstFirst := []string{resultFail, resultUntested, resultSuccess}
	slices.SortStableFunc(out.Tests, func(a, b client.RenewalConnection) int {
		return slices.Index(worstFirst, a.Result) - slices.Index(worstFirst, b.Result)
	})
	if len(out.Tests) > 0 {
		out.Result = out.Tests[0].Result
	}
	r.SetETag(testedVersion(plan))
	return r.JSON(http.StatusOK, out)
}

// connectionsOf groups the profiles that deliver by how they connect.
func connectionsOf(plan model.Renewal) []client.RenewalConnection {
	out, at := []client.RenewalConnection{}, map[[sha256.Size]byte]int{}
	for _, p := range plan.Profiles {
		if p.URL == "" {
			continue
		}
		if _, ok := at[p.Connection]; !ok {
			at[p.Connection] = len(out)
			out = append(out, client.RenewalConnection{
				WebhookURL: p.URL, Result: resultUntested, FailReasons: []string{"the renewal reached its time limit or its maximum number of tests"},
				Hint: "Test the certificate with this URL separately.",
			})
		}
		c := &out[at[p.Connection]]
		c.ProfileIDs = append(c.ProfileIDs, p.ID)
	}
	return out
}

// tryAll gives each connection its result, as far as the time allows.
func (h *renewalHandler) tryAll(ctx context.Context, c model.Certificate, all []client.RenewalConnection) {
	ctx, cancel := context.WithTimeout(ctx, renewalTestTime)
	defer cancel()
	next := make(chan *client.RenewalConnection, len(all))
	for i := range all {
		next <- &all[i]
	}
	close(next)
	var wg sync.WaitGroup
	for range min(len(all), renewalTestsAtOnce) {
		wg.Go(func() {
			for t := range next {
				if ctx.Err() == nil {
					h.try(ctx, c, t)
				}
			}
		})
	}
	wg.Wait()
}

// connect tests c, at the webhook and the token endpoint, with the settings of the first profile of t.
func (h *renewalHandler) connect(ctx context.Context, c model.Certificate, t *client.RenewalConnection) (rest.ConnectionTest, error) {
	p, err := h.reader.Profile(c.Account, t.ProfileIDs[0])
	if err != nil {
		return rest.ConnectionTest{}, err
	}
	p.URL, p.CertificateID = t.WebhookURL, c.ID
	res, err := h.tester.TestConnectionAs(ctx, p)
	if err == nil && res.Success && p.SecurityID != "" {
		if token, err := h.tester.TestTokenAs(ctx, p); err != nil || !token.Success {
			return token, err
		}
	}
	return res, err
}

func (h *renewalHandler) try(ctx context.Context, c model.Certificate, t *client.RenewalConnection) {
	res, err := h.connect(ctx, c, t)
	switch {
	case model.CodeOf(err) == model.CodeNotFound:
		t.FailReasons, t.Hint = []string{"the profile or the certificate was deleted during the test"}, "Test again."
	case err != nil:
		h.logger.Error("cannot test a client certificate", "account", c.Account, "certificate", c.ID, "error", err)
		t.FailReasons, t.Hint = []string{"the test could not be started"}, "Test again."
	case res.Success:
		t.Result, t.FailReasons, t.Hint = resultSuccess, []string{}, res.Hint
	case ctx.Err() == nil: // else it was cut short, which says nothing about the webhook
		t.Result, t.FailReasons, t.Hint = resultFail, rest.NonNil(res.FailReasons), res.Hint
	}
}

// testedVersion changes when a test would have to be repeated: with the new certificate and with
// the connections, but not with other members of the profiles.
func testedVersion(plan model.Renewal) uint64 {
	var all [][]byte
	for _, p := range plan.Profiles {
		if p.URL != "" {
			all = append(all, p.Connection[:])
		}
	}
	slices.SortFunc(all, bytes.Compare)
	sum := sha256.Sum256(binary.BigEndian.AppendUint64(slices.Concat(slices.CompactFunc(all, bytes.Equal)...), plan.New.Version()))
	return binary.BigEndian.Uint64(sum[:])
}

// move gives all profiles the new certificate. With If-Match it does so only if they still connect
// in the ways that were tested. What others change meanwhile is read again, and so kept.
func (h *renewalHandler) move(r *rest.Request) error {
	plan, err := h.read(r)
	if err != nil {
		return err
	}
	tested, err := r.IfMatch()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.Context(), applyTimeout)
	defer cancel()
	for try := 1; ; try++ {
		if len(tested) > 0 && !r.MatchesETag(tested, testedVersion(plan)) {
			return model.Errorf(model.CodeChanged, "the endpoints that use the certificate have changed since the test, so none was updated: test again")
		}
		if err = h.writer.Renew(ctx, r.Caller.Actor, plan); err == nil {
			return h.moved(r, plan)
		}
		if model.CodeOf(err) != model.CodeChanged || try == maxApplyTries {
			return err
		}
		if err := r.CatchUp(); err != nil {
			return err
		}
		if plan, err = h.writer.Renewal(plan.Old.Account, plan.Old.ID, plan.New.ID); err != nil {
			return err
		}
	}
}

func (h *renewalHandler) moved(r *rest.Request, plan model.Renewal) error {
	left, err := h.reader.ListProfiles(plan.Old.Account, model.ProfileFilter{CertificateID: plan.Old.ID}, 0, 1)
	if err != nil {
		return err
	}
	out := client.MovedProfiles{ProfileIDs: []string{}, Remaining: left.Total}
	for _, p := range plan.Profiles {
		out.ProfileIDs = append(out.ProfileIDs, p.ID)
		if p.URL != "" {
			h.warnings.warnOfUse(r, model.Profile{ID: p.ID, URL: p.URL}, plan.New)
		}
	}
	return r.JSON(http.StatusOK, out)
}
