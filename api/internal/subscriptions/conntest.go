package subscriptions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	// maxTestedSetups is how many different settings of profiles with one URL a
	// connection test tries.
	maxTestedSetups = 8
	// maxTestCandidates is among how many profiles with a similar URL, the newest, it
	// looks for those.
	maxTestCandidates = 20 * model.MaxPageSize
)

type (
	connectionTestIn struct {
		CertificateID string `json:"certificateId"`
		WebhookURL    string `json:"webhookUrl" api:"required"`
		ProfileID     string `json:"profileId"`
	}

	connectionTestOut struct {
		CertificateID string   `json:"certificateId"`
		WebhookURL    string   `json:"webhookUrl"`
		Result        string   `json:"result"`
		FailReasons   []string `json:"failReasons"`
		Hint          string   `json:"hint,omitempty"`
	}
)

func (h *certificateHandler) testConnection(r *rest.Request) error {
	var in connectionTestIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	rest.CheckNewID(&v, "certificateId", in.CertificateID)
	if in.ProfileID != "" {
		rest.CheckNewID(&v, "profileId", in.ProfileID)
	}
	in.WebhookURL = rest.Trimmed(in.WebhookURL)
	if h.drafts.checkURL(in.WebhookURL, "", "webhookUrl", &v) {
		if msg := model.CheckURL(in.WebhookURL, model.MaxURLLength); msg != "" {
			v.Add("webhookUrl", "%s", msg)
		}
	}
	if err := v.Err(); err != nil {
		return err
	}
	account := r.Caller.Account
	if _, err := h.reader.Certificate(account, in.CertificateID); err != nil {
		return err
	}
	setups, cut, err := in.setups(h.reader, account)
	if err != nil {
		return err
	}
	var res rest.ConnectionTest
	if len(setups) > 0 {
		res, err = in.testAll(r.Context(), h.tester, setups)
	} else {
		res, err = h.tester.TestConnection(r.Context(), account, in.CertificateID, in.WebhookURL)
	}
	if err != nil {
		return err
	}
	if cut {
		res.Hint = strings.TrimSpace(fmt.Sprintf("%s More than %d profiles have a similar URL, and only the newest were searched. Specify a profile with profileId.", res.Hint, maxTestCandidates))
	}
	out := connectionTestOut{CertificateID: in.CertificateID, WebhookURL: in.WebhookURL, Result: "FAIL", FailReasons: append([]string{}, res.FailReasons...), Hint: res.Hint}
	if res.Success {
		out.Result = "SUCCESS"
	}
	return r.JSON(http.StatusOK, out)
}

// setups returns the profiles whose settings the test uses, one for each that differ: the
// one that is named, or else, of those with the URL, the ones that are most likely to
// show the certificate. cut: not all profiles were searched.
func (in connectionTestIn) setups(config rest.ConfigReader, account string) (out []model.Profile, cut bool, _ error) {
	if in.ProfileID != "" {
		p, err := config.Profile(account, in.ProfileID)
		return []model.Profile{p}, false, err
	}
	found, cut, err := profilesAt(config, account, in.WebhookURL, in.CertificateID)
	if err == nil && len(found) == 0 {
		found, cut, err = profilesAt(config, account, in.WebhookURL, "")
	}
	if slices.ContainsFunc(found, func(p model.Profile) bool { return p.CertificateID != "" }) {
		found = slices.DeleteFunc(found, func(p model.Profile) bool { return p.CertificateID == "" })
	}
	for _, p := range found {
		if len(out) <= maxTestedSetups && !slices.ContainsFunc(out, func(q model.Profile) bool { return connectAlike(p.Effective(), q.Effective()) }) {
			out = append(out, p)
		}
	}
	return out, cut, err
}

// connectAlike reports whether the tests of two profiles would be the same.
func connectAlike(p, q model.Profile) bool {
	return p.ConnectTimeoutMs == q.ConnectTimeoutMs && p.ReadTimeoutMs == q.ReadTimeoutMs && p.ResponseRegex == q.ResponseRegex &&
		slices.Equal(p.EnabledSSLProtocols, q.EnabledSSLProtocols) &&
		slices.EqualFunc(p.CACertificates, q.CACertificates, func(a, b model.CACertificate) bool { return slices.Equal(a.DER, b.DER) })
}

// profilesAt returns the profiles that deliver to a URL, with that certificate if one is
// named. cut: there are more than maxTestCandidates to look at.
func profilesAt(config rest.ConfigReader, account, rawURL, certificateID string) (found []model.Profile, cut bool, _ error) {
	want := webhookAddressOf(rawURL)
	f := model.ProfileFilter{Search: want.host, CertificateID: certificateID}
	if len(want.path) > 1 && strings.Contains(rawURL, want.path) {
		f.Search = want.path // many webhooks may share a host
	}
	for page := range maxTestCandidates / model.MaxPageSize {
		got, err := config.ListProfiles(account, f, page, model.MaxPageSize)
		if err != nil {
			return nil, false, err
		}
		cut = got.Total > maxTestCandidates
		for _, p := range got.Items {
			if !p.Pulls() && webhookAddressOf(p.URL) == want {
				found = append(found, p)
			}
		}
		if len(got.Items) < model.MaxPageSize {
			break
		}
	}
	return found, cut, nil
}

// webhookAddress is the same for spellings of a URL that lead to the same request.
type webhookAddress struct{ scheme, host, port, path, query string }

func webhookAddressOf(rawURL string) webhookAddress {
	u, err := url.Parse(rawURL)
	if err != nil {
		return webhookAddress{path: rawURL}
	}
	port := cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	return webhookAddress{u.Scheme, strings.ToLower(u.Hostname()), port, cmp.Or(u.EscapedPath(), "/"), u.RawQuery}
}

// testAll tests with the settings of each profile, all at once. It succeeds if all do.
func (in connectionTestIn) testAll(ctx context.Context, t rest.ConnectionTester, setups []model.Profile) (rest.ConnectionTest, error) {
	tested := setups[:min(len(setups), maxTestedSetups)]
	results, errs := make([]rest.ConnectionTest, len(tested)), make([]error, len(tested))
	var wg sync.WaitGroup
	for i, p := range tested {
		p.URL, p.CertificateID = in.WebhookURL, in.CertificateID
		wg.Go(func() { results[i], errs[i] = t.TestConnectionAs(ctx, p) })
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil || len(tested) == 1 {
		return results[0], err
	}
	var all rest.ConnectionTest
	for i, res := range results {
		if !res.Success && len(all.FailReasons) == 0 {
			all.Hint = res.Hint
		}
		for _, reason := range res.FailReasons {
			all.FailReasons = append(all.FailReasons, "profile "+tested[i].ID+": "+reason)
		}
	}
	if !slices.ContainsFunc(results, func(res rest.ConnectionTest) bool { return !res.Success }) {
		all = results[0]
	}
	if len(setups) > len(tested) {
		all.Hint = strings.TrimSpace(fmt.Sprintf("%s The profiles with this URL have more than %d different settings, and only the newest were tested. Use profileId to test another.", all.Hint, maxTestedSetups))
	}
	return all, nil
}
