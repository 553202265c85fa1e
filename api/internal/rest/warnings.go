package rest

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"example.com/belfry/api/internal/advice"
	"example.com/belfry/fsm/model"
)

const (
	// headerWarning names a setting that is valid, and probably not what was meant. It is a
	// header so that the bodies of the contract stay as they are.
	headerWarning = "Belfry-Warning"
	// MaxWarnings is how many an answer has before one that says that there are more.
	MaxWarnings = 10
	// MoreWarnings is the last warning of a response that has too many.
	MoreWarnings = "there are more warnings: correct these and repeat the request"
	// maxWarningBytes bounds all of them together, and maxWarningLength each one. By default,
	// nginx turns a response with more than 4 KiB of headers into a 502.
	maxWarningBytes, maxWarningLength = 2500, 1000
	// maxReviewTime bounds the search for warnings.
	maxReviewTime = 2 * time.Second
)

// Reviewer gives responses the warnings that the console shows.
type Reviewer struct {
	Config advice.Config
	Now    func() time.Time
}

// Review warns of a stored object.
func (w *Reviewer) Review(r *Request, entity model.Entity, channel, id string) {
	w.ReviewChanges(r, nil, []advice.Ref{{Entity: entity, Channel: channel, ID: id}}, r.Catalogue())
}

// ReviewChanges warns of changes, which need not be stored yet, and of the named objects.
func (w *Reviewer) ReviewChanges(r *Request, changes []model.ObjectOutcome, named []advice.Ref, catalogue *model.Catalogue) {
	if !model.ScopeSubscriptionsRead.Allows(r.Caller.Scopes) {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), maxReviewTime)
	defer cancel()
	v := advice.Review{Config: w.Config, Account: r.Caller.Account, Catalogue: catalogue, Now: w.Now()}
	v.Warn = func(text string) {
		r.Warn(text)
		if slices.Contains(r.Header().Values(headerWarning), MoreWarnings) {
			cancel()
		}
	}
	v.Run(ctx, changes, named)
}

// WarnOfProfile adds a warning about a profile, unless it is empty.
func (r *Request) WarnOfProfile(profileID, warning string) {
	if warning != "" && model.CheckID(profileID) == "" {
		r.Warn("profile " + url.PathEscape(profileID) + ": " + warning)
	}
}

// Warn adds a warning, once and unless it is empty.
func (r *Request) Warn(warning string) {
	warning = headerText(warning)
	switch have := r.Header().Values(headerWarning); {
	case warning == "", slices.Contains(have, warning), slices.Contains(have, MoreWarnings):
	case len(have) == MaxWarnings, len(strings.Join(have, ""))+len(warning) > maxWarningBytes:
		r.Header().Add(headerWarning, MoreWarnings)
	default:
		r.Header().Add(headerWarning, warning)
	}
}

// headerText escapes all but printable ASCII, and cuts the result to maxWarningLength.
func headerText(text string) string {
	var b []byte
	for _, c := range text {
		if ' ' <= c && c <= '~' {
			b = utf8.AppendRune(b, c)
		} else {
			b = append(b, strings.Trim(strconv.QuoteRuneToASCII(c), "'")...)
		}
	}
	if len(b) > maxWarningLength {
		return string(b[:maxWarningLength-len("...")]) + "..."
	}
	return string(b)
}
