package api

import (
	"net/url"
	"slices"

	"example.com/belfry/fsm/model"
)

const (
	// headerWarning names a setting that is valid, and probably not what was meant. It is a
	// header so that the bodies of the contract stay as they are.
	headerWarning = "Belfry-Warning"
	// maxWarnings is how many an answer has before one that says that there are more.
	maxWarnings  = 10
	moreWarnings = "there are more warnings: correct these and repeat the request"
)

// warnOfRegex warns of a responseRegex that takes failures for deliveries.
func (r *request) warnOfRegex(profileID, responseRegex string) {
	have := r.header().Values(headerWarning)
	if len(have) > maxWarnings {
		return
	}
	warning := model.ResponseRegexWarning(responseRegex)
	if warning == "" || model.CheckID(profileID) != "" {
		return
	}
	switch warning = "profile " + url.PathEscape(profileID) + ": " + warning; {
	case slices.Contains(have, warning):
	case len(have) == maxWarnings:
		r.header().Add(headerWarning, moreWarnings)
	default:
		r.header().Add(headerWarning, warning)
	}
}
