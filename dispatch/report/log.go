package report

import (
	"net/url"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// pause is the minimum time between two lines about the same subject.
const pause = time.Minute

// Subject is what log lines are about: the state of a destination, or the end
// of its deliveries.
type Subject struct{ What, Account, Of string }

// Log reports the fate of deliveries to the operator, however many there are:
// at most one line per subject and minute, with the count of those left out
// before. Refused events are reported by the API.
//
// INV dispatch-log-bounded: the number of lines depends on the number of
// destinations, never on that of events. Lines contain nothing that a receiver
// sent, and nothing of a payload.
type Log struct {
	log    hclog.Logger
	seldom model.Seldom[Subject]
}

// NewLog makes a Log.
func NewLog(l hclog.Logger) *Log {
	return &Log{log: l, seldom: model.Seldom[Subject]{Pause: pause}}
}

// Tell logs a line about s, or counts the n things that happened for the next one.
func (l *Log) Tell(level hclog.Level, s Subject, n int, args ...any) {
	leftOut, ok := l.seldom.Turn(s, n, time.Now())
	if !ok {
		return
	}
	if s.Account != "" {
		args = append([]any{"account", model.AccountOf(s.Account)}, args...)
	}
	if leftOut > 0 {
		args = append(args, "left_out_before", leftOut)
	}
	l.log.Log(level, s.What, args...)
}

// How deliveries end without success.
const (
	DeliveriesDead     = "deliveries became dead letters"
	DeliveriesOverflow = "deliveries became dead letters at once: the backlog of their destination was full"
	DeliveriesKept     = "events are kept as dead letters: belfry has disabled their profile"
	DeliveriesDropped  = "deliveries were dropped"
)

// Ended logs that deliveries of one destination ended in this way.
func (l *Log) Ended(what string, ds []outbox.Delivery, why string) {
	if len(ds) == 0 {
		return
	}
	level := hclog.Warn
	if what == DeliveriesDropped {
		level = hclog.Info
	}
	account, t := ds[0].Event.Account, ds[0].Target
	l.Tell(level, About(what, account, t), len(ds), Named(t, "deliveries", len(ds), "reason", event.Unquoted(why))...)
}

// About returns the subject for a destination.
func About(what, account string, t outbox.Target) Subject {
	return Subject{what, account, t.Destination()}
}

// Named adds the destination to args. Of a URL it shows only the host: the rest
// may contain a secret.
func Named(t outbox.Target, more ...any) []any {
	if t.ProfileID != "" {
		return append([]any{"profile", t.ProfileID}, more...)
	}
	host := ""
	if u, err := url.Parse(t.URL); err == nil {
		host = u.Host
	}
	return append([]any{"webhook_url_at", host}, more...)
}
