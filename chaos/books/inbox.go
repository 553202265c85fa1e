package books

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"
)

// inboxPath is before the path of each webhook of the inbox.
const inboxPath = "/inbox/"

// inbox is the webhooks of all but the four customers. It records, and judges nothing.
type inbox struct {
	log func(line string) // may be nil

	mu       sync.Mutex
	refusals map[string]int               // the status for events, by path; 0: they are taken
	visits   map[string]map[string]visits // by mark and path
	notices  map[string][]notice          // by path, without repeats
}

// visits are the requests that have brought one event to one webhook.
type visits struct {
	taken, refused int
	stamp          int // of the last
}

// marked is a payload as it arrives.
type marked struct {
	Mark  string
	Stamp int
}

// notice is a system event.
type notice struct {
	AccountID, ProfileID, At string
	Count                    int // of the dead letters that it stands for, if it says so

	id, name string
	arrived  time.Time
}

func (n notice) String() string { return n.name + " at " + n.At }

// same reports whether two notices about one endpoint report the same failure or recovery.
func (n notice) same(o notice) bool { return n.name == o.name && n.At == o.At }

func newInbox(log func(string)) *inbox {
	return &inbox{log: log, refusals: map[string]int{}, visits: map[string]map[string]visits{}, notices: map[string][]notice{}}
}

// ServeHTTP takes every notice, also at a webhook that refuses events. A 503 asks for a day's patience.
func (h *inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	text, err := io.ReadAll(r.Body)
	if err != nil {
		return // its node has died
	}
	var body struct {
		notice

		Results []marked
	}
	if json.Unmarshal(text, &body) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	path := r.PathValue("path")
	if id := r.URL.Query().Get("id"); id != "" { // each is a webhook of its own
		path += "?id=" + id
	}
	refusal := h.refusals[path]
	if h.log != nil {
		h.log(fmt.Sprintf("webhook %s %s %s: refuses with %d", path, r.Header.Get("Belfry-Event"), text, refusal))
	}
	if len(body.Results) == 0 {
		body.id, body.name = r.Header.Get("Belfry-Event-Id"), r.Header.Get("Belfry-Event")
		if !slices.ContainsFunc(h.notices[path], func(n notice) bool { return n.id == body.id }) {
			body.arrived = time.Now()
			h.notices[path] = append(h.notices[path], body.notice)
		}
		return
	}
	for _, e := range body.Results {
		h.record(path, e)
	}
	if refusal == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "86400")
	}
	if refusal != 0 {
		w.WriteHeader(refusal)
	}
}

// record needs the lock.
func (h *inbox) record(path string, e marked) {
	if h.visits[e.Mark] == nil {
		h.visits[e.Mark] = map[string]visits{}
	}
	v := h.visits[e.Mark][path]
	v.stamp = e.Stamp
	if h.refusals[path] == 0 {
		v.taken++
	} else {
		v.refused++
	}
	h.visits[e.Mark][path] = v
}

// polled records an event of a poll like one of a request.
func (h *inbox) polled(path string, e marked) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.record(path, e)
}

// refuse has a webhook answer events with a status, or with 0 take them.
func (h *inbox) refuse(path string, status int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.refusals[path] = status
}

// visitsOf returns those of an event, by path.
func (h *inbox) visitsOf(mark string) map[string]visits {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.visits[mark])
}

// noticesOf returns the notices that a webhook has about a profile. A customer's own name no account.
func (h *inbox) noticesOf(path, account, profile string) []notice {
	h.mu.Lock()
	defer h.mu.Unlock()
	return only(h.notices[path], func(n notice) bool {
		return n.ProfileID == profile && (n.AccountID == "" || n.AccountID == account)
	})
}

// deaths returns how many dead letters of a profile the notices at a webhook stand for.
func (h *inbox) deaths(path, profile string) (n int) {
	for _, x := range h.noticesOf(path, "", profile) {
		if x.name == died {
			n += max(x.Count, 1)
		}
	}
	return n
}

// told returns the names of those notices.
func (h *inbox) told(path, account, profile string) (names []string) {
	for _, n := range h.noticesOf(path, account, profile) {
		names = append(names, n.name)
	}
	return names
}
