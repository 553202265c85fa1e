package books

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"example.com/belfry/fsm/job"
)

// webhooks are those of one account.
type webhooks struct {
	model *model
	log   func(line string) // may be nil

	mu      sync.Mutex
	rng     *rand.Rand
	removed bool // gone answers 410
	mended  bool // all but doomed take everything, at once
}

func (h *webhooks) set(flag *bool, on bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	*flag = on
}

// ServeHTTP tells the model of a request before it answers.
func (h *webhooks) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	in := arrival{at: time.Now(), profile: r.PathValue("profile")}
	if in.profile == ownPath {
		in.profile, in.ownOf = ownURL, r.URL.Query().Get("id")
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // its node has died
	}
	var batch struct{ Results []payload }
	if in.profile == notices {
		in.notice = r.Header.Get("Belfry-Event-Id")
	} else if json.Unmarshal(body, &batch) == nil {
		in.payloads = batch.Results
	}
	in.quotes = quoted(fmt.Append(body, r.Header))
	in.status, in.after = h.decide(in)
	h.model.arrived(in)
	if h.log != nil {
		h.log(fmt.Sprintf("webhook %s %s: %d after %v", r.URL, body, in.status, in.after))
	}
	job.Sleep(r.Context(), in.after)
	w.WriteHeader(in.status)
	if len(in.payloads) == 1 { // what an erasure must remove from the attempt
		_, _ = w.Write([]byte("about " + in.payloads[0].Text))
	}
}

func (h *webhooks) decide(in arrival) (status int, after time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.mended && h.rng.IntN(4) == 0 { // long enough for an erasure or a fault to meet the request
		after = time.Duration(h.rng.IntN(1500)) * time.Millisecond
	}
	switch {
	case in.profile == doomed:
		return http.StatusServiceUnavailable, after
	case h.mended:
	case in.profile == gone && h.removed, in.profile == ownURL && strings.HasSuffix(in.ownOf, "3"):
		return http.StatusGone, after
	case in.profile == ownURL && strings.HasSuffix(in.ownOf, "7"):
		return http.StatusNotFound, after
	case in.profile == flaky && (h.rng.IntN(8) == 0 || len(in.quotes) > 0 && strings.HasSuffix(in.quotes[0], "3")):
		return http.StatusBadRequest, after
	}
	return http.StatusOK, after
}
