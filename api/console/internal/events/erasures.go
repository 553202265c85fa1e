package events

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// maxErasureForm has room for the longest list of terms, in a file or encrypted.
const maxErasureForm = event.MaxTermFile + web.MaxForm

func erasureScreens() []web.Screen {
	const scope = model.ScopeEventsErase
	return []web.Screen{
		{Path: "/erasures", File: "erasures.html", Title: "Erasures", Scope: scope, Get: listErasures},
		{Path: "/new-erasure", File: "erasure_form.html", Title: "New erasure", Scope: scope, MaxBody: maxErasureForm, Get: newErasure, Post: startErasure},
		{Path: "/erasures/{id}", File: "erasure.html", Title: "Erasure", Scope: scope, Get: showErasure},
	}
}

// erasureRow is an erasure as pages show it.
type erasureRow struct{ client.Erasure }

// Running reports whether the erasure is still in progress.
func (r erasureRow) Running() bool { return r.State == client.ErasureRunning }

// Tone returns the colour of the erasure's state.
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

// What describes the events that the erasure selects.
func (r erasureRow) What() string {
	switch r.Kind {
	case model.ErasureOfEvent:
		return "Event " + r.EventID
	case model.ErasureOfSearch:
		if r.Terms > 1 {
			return "Events with any of " + format.Plural(r.Terms, "term", "terms")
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
	Pager    web.Pager
}

func listErasures(v *web.Visit) (*web.Answer, error) {
	p, err := v.API.Erasures(v.Ctx(), v.ListPage())
	if err != nil {
		return nil, err
	}
	view := erasuresView{Pager: web.PagerOf(p)}
	for _, x := range p.Results {
		view.Erasures = append(view.Erasures, erasureRow{x})
	}
	return v.Show(view), nil
}

func showErasure(v *web.Visit) (*web.Answer, error) {
	x, err := v.API.Erasure(v.Ctx(), v.Param("id"))
	if err != nil {
		return nil, err
	}
	return v.Show(erasureRow{x}).Titled("Erasure %s", x.ErasureID).Under("Erasures", web.At("/erasures")), nil
}

// erasureForm is the form that selects the events to erase. If Preview is set, it asks for
// confirmation.
type erasureForm struct {
	Form    *web.Form
	Preview *client.ErasurePreview
	// Proof holds the encrypted search terms, and Terms is their number. A single term must be typed
	// again to confirm.
	Proof string
	Terms int
	// Places says where each term was entered. Only the page that follows the dry run has them.
	Places []string
}

// Counted reports whether the dry run has a count for each of the Places.
func (f erasureForm) Counted() bool { return len(f.Preview.TermCounts) == len(f.Places) }

// Misses returns the places of the terms that are known to match no event.
func (f erasureForm) Misses() (places []string) {
	if !f.Counted() || len(f.Preview.UnreachableNodes) > 0 {
		return nil
	}
	for i, c := range f.Preview.TermCounts {
		if c.Events == 0 {
			places = append(places, f.Places[i])
		}
	}
	return places
}

// eraseWord confirms an erasure unless it has a single term.
const eraseWord = "erase"

func newErasure(v *web.Visit) (*web.Answer, error) {
	return v.Show(erasureForm{Form: web.NewForm()}).Under("Erasures", web.At("/erasures")), nil
}

// startErasure handles both steps of the form: the first POST shows the result of a dry run, and the
// second starts the erasure.
func startErasure(v *web.Visit) (*web.Answer, error) {
	box, err := newTermBox(v)
	if err != nil {
		return nil, err
	}
	step := previewErasure
	f := v.Form()
	if f.Has("step", "confirm") {
		step = confirmErasure
	}
	a, err := step(v, f, box)
	if err != nil {
		return nil, err
	}
	return a.Under("Erasures", web.At("/erasures")), nil
}

func previewErasure(v *web.Visit, f *web.Form, box termBox) (*web.Answer, error) {
	searches, searchPlaces := termsIn(v, f, "search", "Numbers and addresses", event.CheckErasureSearch)
	values, valuePlaces := termsIn(v, f, "value", "Values", event.CheckErasureValue)
	terms := client.ErasureTerms{Searches: searches, Values: values}
	req, view := erasureRequest(f, terms), erasureForm{Form: f, Terms: terms.Count(), Places: slices.Concat(searchPlaces, valuePlaces)}
	switch {
	case f.Failed():
	case view.Terms > model.MaxErasureTerms:
		f.Problem = "An erasure has at most " + format.Plural(model.MaxErasureTerms, "term", "terms") + ". Split them."
	case view.Terms > 0 && (req.EventID != "" || !req.Before.IsZero()):
		f.Problem = "Phone numbers, addresses and values cannot be combined with an event ID or a time."
	case req == client.ErasureRequest{}:
		f.Problem = "Enter phone numbers, email addresses or values, an event ID, or a time."
	}
	if f.Failed() {
		return v.Show(view).With(http.StatusUnprocessableEntity), nil
	}
	p, err := v.API.PreviewErasure(v.Ctx(), req)
	if err != nil {
		return v.Invalid(view, f, err, "search", "value", "eventId", "before")
	}
	view.Preview, view.Proof = &p, box.seal(terms)
	return v.Show(view).Titled("Confirm erasure"), nil
}

func confirmErasure(v *web.Visit, f *web.Form, box termBox) (*web.Answer, error) {
	terms, ok := box.open(f.Text("proof"))
	if !ok {
		f.Problem = "The confirmation is no longer valid. Enter the terms again."
		return v.Show(erasureForm{Form: f}).With(http.StatusUnprocessableEntity), nil
	}
	count, _ := strconv.Atoi(f.Text("events")) // it is only shown again
	view := erasureForm{f, &client.ErasurePreview{Events: count, Estimated: f.Has("estimated", "true")}, f.Text("proof"), terms.Count(), nil}
	req, typed := erasureRequest(f, terms), f.Text("confirm")
	f.Forget("confirm")
	switch {
	case view.Terms == 1 && !web.EqualSecret(typed, req.Search+req.Value):
		f.AddError("confirm", "Enter the number, address or value exactly as you did before.")
	case view.Terms != 1 && typed != eraseWord:
		f.AddError("confirm", "Type "+eraseWord+" exactly as shown.")
	}
	if f.Failed() {
		return v.Show(view).With(http.StatusUnprocessableEntity), nil
	}
	job, err := v.API.Erase(v.Ctx(), req)
	if err != nil {
		return v.Invalid(view, f, err)
	}
	return v.Done(web.At("/erasures/{}", job.ErasureID), "The erasure has started."), nil
}

// erasureRequest reads the fields that both steps have.
func erasureRequest(f *web.Form, terms client.ErasureTerms) client.ErasureRequest {
	req := client.ErasureOf(terms)
	if req.EventID, req.Before = f.Text("eventId"), web.TimeField(f, "before"); !req.Before.IsZero() {
		f.Set("before", req.Before.Format("2006-01-02T15:04:05"))
	}
	return req
}

// termsIn returns the search terms in a field and in its file upload, and the place of each. It clears
// the field, so that the terms are not sent back.
func termsIn(v *web.Visit, f *web.Form, field, label string, check func(string) string) (terms, places []string) {
	read := func(name, source string, text []byte) {
		more, lines, err := event.ReadErasureLines(text, check)
		if err != nil {
			f.AddError(name, format.Sentence(err.Error()))
		}
		terms = append(terms, more...)
		for _, line := range lines {
			places = append(places, source+", line "+strconv.Itoa(line))
		}
	}
	if f.Text(field) != "" {
		read(field, label, []byte(f.Value(field)))
	}
	f.Forget(field)
	file, err := v.Upload(field + "File")
	if err != nil {
		f.AddError(field+"File", "The file could not be read. Choose it again.")
	} else if file != nil {
		read(field+"File", label+" (file)", file)
	}
	return terms, places
}

// termBox encrypts search terms, so that the confirmation page can carry them without showing them.
// Its key is derived from the session, so any node can decrypt them.
type termBox struct{ cipher.AEAD }

func newTermBox(v *web.Visit) (termBox, error) {
	key := v.SessionKey("erasure terms")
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
	sealed, _ := base64.RawURLEncoding.DecodeString(proof) // a damaged proof fails in Open
	text, err := b.Open(nil, nil, sealed, nil)
	ok = err == nil && json.Unmarshal(text, &terms) == nil
	return terms, ok
}

// erasable reports whether a search is for a complete phone number or address.
func erasable(search string) bool { return event.CheckErasureSearch(search) == "" }
