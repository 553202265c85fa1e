package console

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// maxErasureForm has room for the longest list of terms, in a file or encrypted.
const maxErasureForm = event.MaxTermFile + maxForm

func erasureScreens() []screen {
	const scope = model.ScopeEventsErase
	return []screen{
		{
			path: "/erasures", file: "erasures.html", title: "Erasures", scope: scope, get: listErasures,
			nav: &navItem{group: navEvents, label: "Erasures", icon: "trash", order: 9},
		},
		{path: "/new-erasure", file: "erasure_form.html", title: "New erasure", scope: scope, maxBody: maxErasureForm, get: newErasure, post: startErasure},
		{path: "/erasures/{id}", file: "erasure.html", title: "Erasure", scope: scope, get: showErasure},
	}
}

// erasureRow is an erasure as pages show it.
type erasureRow struct{ client.Erasure }

// Running reports whether the page has to follow it.
func (r erasureRow) Running() bool { return r.State == client.ErasureRunning }

// Tone is the colour of its state.
func (r erasureRow) Tone() string {
	switch {
	case r.State == client.ErasureFailed:
		return "bad"
	case len(r.UnreachableNodes)+len(r.Problems) > 0:
		return "warn"
	case r.Running():
		return "info"
	}
	return "ok"
}

// What says what it erases.
func (r erasureRow) What() string {
	switch r.Kind {
	case model.ErasureOfEvent:
		return "Event " + r.EventID
	case model.ErasureOfSearch:
		if r.Terms > 1 {
			return "Events with any of " + plural(r.Terms, "term", "terms")
		}
		return "Events with a phone number, address or value"
	case model.ErasureOfAccount:
		return "Deleted account " + r.DeletedAccountID
	case model.ErasureOfBefore:
	}
	return "All events before a time"
}

type erasuresView struct {
	Erasures []erasureRow
	Pager    pager
}

func listErasures(v *visit) (*answer, error) {
	p, err := v.api.Erasures(v.ctx(), v.read())
	if err != nil {
		return nil, err
	}
	view := erasuresView{Pager: pagerOf(p)}
	for _, x := range p.Results {
		view.Erasures = append(view.Erasures, erasureRow{x})
	}
	return v.show(view), nil
}

func showErasure(v *visit) (*answer, error) {
	x, err := v.api.Erasure(v.ctx(), v.param("id"))
	if err != nil {
		return nil, err
	}
	return v.show(erasureRow{x}).titled("Erasure %s", x.ErasureID).under("Erasures", at("/erasures")), nil
}

// erasureForm selects the events of an erasure, or with a Preview asks to confirm it.
type erasureForm struct {
	Form    *form
	Preview *client.ErasurePreview
	// Proof is the terms, encrypted, and Terms how many there are. A single one is typed again to confirm.
	Proof string
	Terms int
}

// eraseWord confirms an erasure unless it has a single term.
const eraseWord = "erase"

func newErasure(v *visit) (*answer, error) {
	return v.show(erasureForm{Form: v.blank()}).under("Erasures", at("/erasures")), nil
}

// startErasure first answers with the result of a dry run, and erases when that page is sent.
func startErasure(v *visit) (*answer, error) {
	box, err := newTermBox(v.session)
	if err != nil {
		return nil, err
	}
	step := previewErasure
	f := v.form()
	if f.Has("step", "confirm") {
		step = confirmErasure
	}
	a, err := step(v, f, box)
	if err != nil {
		return nil, err
	}
	return a.under("Erasures", at("/erasures")), nil
}

func previewErasure(v *visit, f *form, box termBox) (*answer, error) {
	terms := client.ErasureTerms{Searches: termsIn(v, f, "search", event.CheckErasureSearch), Values: termsIn(v, f, "value", event.CheckErasureValue)}
	req, view := erasureRequest(f, terms), erasureForm{Form: f, Terms: terms.Count()}
	switch {
	case f.Failed():
	case view.Terms > model.MaxErasureTerms:
		f.Problem = "An erasure has at most " + plural(model.MaxErasureTerms, "term", "terms") + ". Split them."
	case view.Terms > 0 && (req.EventID != "" || !req.Before.IsZero()):
		f.Problem = "Phone numbers, addresses and values cannot be combined with an event ID or a time."
	case req == client.ErasureRequest{}:
		f.Problem = "Enter phone numbers, email addresses or values, an event ID, or a time."
	}
	if f.Failed() {
		return v.show(view).with(http.StatusUnprocessableEntity), nil
	}
	p, err := v.api.PreviewErasure(v.ctx(), req)
	if err != nil {
		return v.invalid(view, f, err, "search", "value", "eventId", "before")
	}
	view.Preview, view.Proof = &p, box.seal(terms)
	return v.show(view).titled("Confirm erasure"), nil
}

func confirmErasure(v *visit, f *form, box termBox) (*answer, error) {
	terms, ok := box.open(f.Text("proof"))
	if !ok {
		f.Problem = "The confirmation is no longer valid. Enter the terms again."
		return v.show(erasureForm{Form: f}).with(http.StatusUnprocessableEntity), nil
	}
	count, _ := strconv.Atoi(f.Text("events")) // it is only shown again
	view := erasureForm{f, &client.ErasurePreview{Events: count, Estimated: f.Has("estimated", "true")}, f.Text("proof"), terms.Count()}
	req, typed := erasureRequest(f, terms), f.Text("confirm")
	f.forget("confirm")
	switch {
	case view.Terms == 1 && !equal(typed, req.Search+req.Value):
		f.bad("confirm", "Enter the number, address or value exactly as you did before.")
	case view.Terms != 1 && typed != eraseWord:
		f.bad("confirm", "Type "+eraseWord+" exactly as shown.")
	}
	if f.Failed() {
		return v.show(view).with(http.StatusUnprocessableEntity), nil
	}
	job, err := v.api.Erase(v.ctx(), req)
	if err != nil {
		return v.invalid(view, f, err)
	}
	return v.done(at("/erasures/{}", job.ErasureID), "The erasure has started."), nil
}

// erasureRequest reads the fields that both steps have.
func erasureRequest(f *form, terms client.ErasureTerms) client.ErasureRequest {
	req := client.ErasureOf(terms)
	if req.EventID, req.Before = f.Text("eventId"), timeField(f, "before"); !req.Before.IsZero() {
		f.set("before", req.Before.Format("2006-01-02T15:04:05"))
	}
	return req
}

// termsIn takes the terms out of a field, and out of the file that goes with it.
func termsIn(v *visit, f *form, field string, check func(string) string) []string {
	read := func(name string, text []byte) []string {
		terms, err := event.ReadErasureTerms(text, check)
		if err != nil {
			f.bad(name, sentence(err.Error()))
		}
		return terms
	}
	var terms []string
	if f.Text(field) != "" {
		terms = read(field, []byte(f.Value(field)))
	}
	f.forget(field)
	file, err := v.upload(field + "File")
	if err != nil {
		f.bad(field+"File", "The file could not be read. Choose it again.")
	} else if file != nil {
		terms = slices.Concat(terms, read(field+"File", file))
	}
	return terms
}

// termBox carries terms from the dry run to its confirmation, in a page that must not show them.
// Its key follows from the session, so any node can open it.
type termBox struct{ cipher.AEAD }

func newTermBox(s session) (termBox, error) {
	key := sha256.Sum256([]byte(s.mac("erasure terms")))
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return termBox{}, err
	}
	gcm, err := cipher.NewGCMWithRandomNonce(block)
	return termBox{gcm}, err
}

func (b termBox) seal(terms client.ErasureTerms) string {
	if terms.Count() == 0 {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(b.Seal(nil, nil, []byte(terms.Search()), nil)) //nolint:gosec // the AEAD makes a random nonce itself
}

func (b termBox) open(proof string) (terms client.ErasureTerms, ok bool) {
	if proof == "" {
		return terms, true
	}
	sealed, _ := base64.RawURLEncoding.DecodeString(proof) // what is damaged does not open
	text, err := b.Open(nil, nil, sealed, nil)
	ok = err == nil && json.Unmarshal(text, &terms) == nil
	return terms, ok
}

// erasable reports whether a search is for a complete phone number or address.
func erasable(search string) bool { return event.CheckErasureSearch(search) == "" }

// retentionField is the payload retention in an account's form, in seconds.
const retentionField = "payloadRetentionSeconds"

// retentionWords says how long payloads are kept.
func retentionWords(seconds *int64) string {
	const hour, day = 60 * 60, 24 * 60 * 60
	switch {
	case seconds == nil:
		return "As long as the event history"
	case *seconds == 0:
		return "Until delivered"
	case *seconds%day == 0:
		return plural(int(*seconds/day), "day", "days")
	case *seconds%hour == 0:
		return plural(int(*seconds/hour), "hour", "hours")
	}
	return plural(int(*seconds), "second", "seconds")
}

// Retention says how long the account's payloads are kept.
func (a accountView) Retention() string { return retentionWords(a.PayloadRetentionSeconds) }

// Retentions are the usual ones, and the one that the account has.
func (a accountForm) Retentions() []option {
	all := []option{{"", retentionWords(nil)}}
	for _, value := range []string{"0", "3600", "86400", "259200", "604800", "2592000", a.Form.Text(retentionField)} {
		if seconds, err := strconv.ParseInt(value, 10, 64); err == nil && !has(all, value) {
			all = append(all, option{value, retentionWords(&seconds)})
		}
	}
	return all
}

// retentionOf reads the field.
func retentionOf(f *form) model.Opt[int64] {
	if f.Text(retentionField) == "" {
		return model.Null[int64]()
	}
	seconds, err := strconv.ParseInt(f.Text(retentionField), 10, 64)
	if err != nil {
		seconds = -1 // the API says what it may be
	}
	return model.Some(seconds)
}
