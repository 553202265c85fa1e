package rest

import (
	"net/http"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// RefusalPause is the least time between two lines of the log about the same
// refusal.
const RefusalPause = time.Minute

// refusedFor is what requests of an account are refused for.
type refusedFor struct {
	account, route string
	code           model.Code
	reason         string
}

// reportRefusal has the log say why requests are refused that might be taken at
// another time: events and all others. There is one line a minute for each
// account, route and reason, with the number of those left out, however many there
// are.
func (r *Request) reportRefusal(status int, e *model.Error) {
	if r.Route != nil && r.Route.Posts && IsRejection(e) && !r.Post.Reported {
		r.ReportRejectedRequest(e)
	}
	if status != http.StatusTooManyRequests && status != http.StatusServiceUnavailable || r.Route == nil || r.Route.Quiet {
		return
	}
	r.countRefusal(e)
	leftOut, ok := r.router.refusals.Turn(refusedFor{r.Caller.Account, r.routePath(), e.Code, withoutDigits(e.Message)}, 1, r.router.o.Now())
	if !ok {
		return
	}
	r.router.RefusalLog.Warn("requests are refused", "account", r.Caller.Account, "method", safeMethod(r.HTTP.Method), "route", r.routePath(),
		"status", status, "code", e.Code, "reason", e.Message, "left_out_before", leftOut, "requestId", r.ID)
}

// withoutDigits removes the digits from a reason, so that reasons which differ only in numbers are equal.
func withoutDigits(reason string) string {
	return strings.Map(func(c rune) rune {
		if '0' <= c && c <= '9' {
			return -1
		}
		return c
	}, reason)
}
