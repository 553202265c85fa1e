package model

import (
	"regexp"
	"strconv"
	"strings"
)

// exampleResponseRegex is the responseRegex of the contract's examples. It is found in every
// status, which nobody who copies it means.
const exampleResponseRegex = "[1-9][0-9]"

// asksForRetry reports whether a status says that the webhook could not take a request now.
func asksForRetry(status int) bool { return status == 408 || status == 429 || status >= 500 }

// AcceptsStatus reports whether a status counts as delivered by a profile's responseRegex.
// The pattern of the contract's examples does not accept 408, 429 and 5xx.
func AcceptsStatus(responseRegex *regexp.Regexp, status int) bool {
	if responseRegex.String() == exampleResponseRegex && asksForRetry(status) {
		return false
	}
	return responseRegex.MatchString(strconv.Itoa(status))
}

// ResponseRegexWarning says that a responseRegex accepts 408, 429 or a 5xx; empty: it does
// not, or is no expression. The text is ASCII and does not contain the expression.
func ResponseRegexWarning(responseRegex string) string {
	const named = 4 // statuses
	if responseRegex == "" {
		return ""
	}
	re, err := regexp.Compile(responseRegex)
	if err != nil {
		return ""
	}
	var accepted []string
	for status := 408; status <= 599; status++ {
		if asksForRetry(status) && AcceptsStatus(re, status) {
			accepted = append(accepted, strconv.Itoa(status))
		}
	}
	if len(accepted) == 0 {
		return ""
	}
	list := strings.Join(accepted[:min(len(accepted), named)], ", ")
	if len(accepted) > named {
		list += " and " + strconv.Itoa(len(accepted)-named) + " more"
	}
	return "responseRegex accepts status " + list + ": such a response counts as delivered and is not retried. Remove the pattern to accept only 2xx, or narrow it, as in ^2"
}
