package books

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// The forms of belfry's answers, as far as the model reads them. They are written down here from
// the API document, so that a change of belfry's own types cannot change what is checked.

// The statuses of a delivery.
const (
	pending   = "PENDING"
	retrying  = "RETRYING"
	delivered = "DELIVERED"
	dead      = "DEAD"
	dropped   = "DROPPED"
	unmatched = "UNMATCHED" // of an event without deliveries
)

func isEnd(status string) bool { return status != pending && status != retrying }

type coverage struct {
	Incomplete bool
	Gaps       []gap
}

type gap struct{ Reason string }

type receipt struct {
	EventID, Status, Field string
	Deliveries             int
}

// record is an event in a look-up or a list, or the 404 of a look-up, which has no EventID.
type record struct {
	coverage

	EventID, Channel string
	AcceptedAt       string
	Erased, IDReused bool
	Payload          payload
	Deliveries       []delivery
}

type delivery struct {
	DeliveryID, ProfileID, Status string
	OutcomeUnknown                bool
	// Of a dead letter.
	DeadAt  time.Time
	Failure struct{ Outcome string }
}

// summary is equal for records that agree.
func (r record) summary() string {
	var parts []string
	for _, d := range r.Deliveries {
		parts = append(parts, d.ProfileID+" "+d.DeliveryID+" "+d.Status)
	}
	slices.Sort(parts)
	return "[" + strings.Join(parts, ", ") + "]"
}

func (r record) has(status string) bool {
	return status == unmatched && len(r.Deliveries) == 0 || slices.ContainsFunc(r.Deliveries, func(d delivery) bool { return d.Status == status })
}

// listing is all pages of a list of events or of dead letters.
type listing struct {
	coverage

	Events      []record
	DeadLetters []delivery
	NextCursor  string
}

// deliveriesOf returns those of all events with an id.
func (l listing) deliveriesOf(id string) (ds []delivery) {
	for _, r := range l.Events {
		if r.EventID == id {
			ds = append(ds, r.Deliveries...)
		}
	}
	return ds
}

// plan is what a change of an endpoint does, or would do.
type plan struct {
	Changes []struct{ DroppedDeliveries int }
}

func (p plan) dropped() (n int) {
	for _, c := range p.Changes {
		n += c.DroppedDeliveries
	}
	return n
}

// profileState is what belfry says of a profile that it may have disabled.
type profileState struct {
	Enabled   *bool
	KeptUntil time.Time
}

// figures are the statistics of a profile.
type figures struct {
	ProfileID                    string
	Delivered, Dead, DeadLetters int
}

// trouble is a webhook in the health of an account.
type trouble struct{ ProfileID, Trouble string }

// count is what a job would do.
type count struct {
	kinds
	coverage

	Count, Unrecoverable int
	Skipped              skips
}

type skips struct{ Retention, Erased, NotKept, Deleted int }

// replayJob is a replay, a catch-up or a recovery.
type replayJob struct {
	coverage

	ReplayID, State       string
	CreatedAt, FinishedAt time.Time
	Filter                struct {
		ProfileID, SubscriptionID, Status string
		Recover                           bool
	}
	Recovered       kinds
	Total, Replayed int
	Skipped         skips
	MayRepeat       bool
}

// lacksHistory reports whether the job is incomplete for another reason than what it counts as skipped.
func (j replayJob) lacksHistory() bool {
	counted := map[string]int{"RETENTION": j.Skipped.Retention, "ERASED": j.Skipped.Erased, "NOT_KEPT": j.Skipped.NotKept}
	return j.Incomplete && (len(j.Gaps) == 0 || slices.ContainsFunc(j.Gaps, func(g gap) bool { return counted[g.Reason] == 0 }))
}

// usage is the sum of an account's rows.
type usage struct {
	Accepted, Delivered, Dead, Dropped, SystemEvents int

	incomplete bool
}

func (u usage) ends() map[string]int {
	return map[string]int{delivered: u.Delivered, dead: u.Dead, dropped: u.Dropped}
}

// sumUsage adds up the rows of an account in a usage file of JSON lines.
func sumUsage(text []byte, account string) (sum usage, err error) {
	for line := range bytes.Lines(text) {
		var row struct {
			usage

			AccountID  string
			Incomplete any
		}
		if err := json.Unmarshal(line, &row); err != nil {
			return sum, fmt.Errorf("usage: %w", err)
		}
		sum.incomplete = sum.incomplete || row.Incomplete != nil
		if row.AccountID == account {
			sum.Accepted, sum.SystemEvents = sum.Accepted+row.Accepted, sum.SystemEvents+row.SystemEvents
			sum.Delivered, sum.Dead, sum.Dropped = sum.Delivered+row.Delivered, sum.Dead+row.Dead, sum.Dropped+row.Dropped
		}
	}
	return sum, nil
}

// line is a line of the archive. That of an unmatched event has no delivery.
type line struct {
	delivery

	RecordID, Account, EventID, FinishedAt string
}

// readArchive returns the lines of each account.
func readArchive(dirs []string) (map[string][]line, error) {
	lines := map[string][]line{}
	for _, dir := range dirs {
		files, err := filepath.Glob(filepath.Join(dir, "*", "date=*", "*.jsonl.gz"))
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			if err := readLines(file, func(l line) { lines[l.Account] = append(lines[l.Account], l) }); err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
		}
	}
	return lines, nil
}

func readLines(file string, take func(line)) error {
	f, err := os.Open(filepath.Clean(file))
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := gzip.NewReader(bufio.NewReader(f))
	if err != nil {
		return err
	}
	for dec := json.NewDecoder(z); ; {
		var l line
		if err := dec.Decode(&l); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		take(l)
	}
}
