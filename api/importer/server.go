package importer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	// maxObjects limits the objects in one list.
	maxObjects = 1_000_000
	// maxPasses limits how often a list is reread because it shrank.
	maxPasses = 5
	// maxReadTries limits the attempts of one request.
	maxReadTries = 8
	// firstReadWait doubles up to maxReadWait between tries, if the server names no time.
	firstReadWait, maxReadWait = time.Second, 30 * time.Second
	// maxRetryAfter is the longest time that a server may ask for.
	maxRetryAfter = 15 * time.Minute
)

// errListChanged means that no pass read the whole list.
var errListChanged = fmt.Errorf("objects were deleted during each of %d attempts to read the list: run the command again later", maxPasses)

// server is the source or the target. Only the routes of the contract are assumed.
type server struct {
	c       *client.Client
	limiter *rate.Limiter
	// sleep waits before a retry.
	sleep      func(ctx context.Context, d time.Duration) error
	maxObjects int // in one list
	responded  bool
	// warn receives the warnings that the server returns for writes. It is set only for the target.
	warn func(string)
	// me describes the API key's account and scopes. It is empty unless the server is belfry.
	me client.Caller
}

type listPage struct {
	Results []map[string]any `json:"results"`
	Paging  struct {
		Size         *int `json:"size"`
		TotalPages   int  `json:"totalPages"`
		TotalResults int  `json:"totalResults"`
	} `json:"paging"`
}

// all returns a whole list, which is never nil. An object that exists throughout is
// returned exactly once, even if others are created or deleted meanwhile.
func (r *server) all(ctx context.Context, path, id string) ([]map[string]any, error) {
	for range maxPasses {
		list, whole, err := r.pass(ctx, path, id)
		if err != nil || whole {
			return list, err
		}
	}
	return nil, errListChanged
}

// pass reads a list once. New objects push others to a later page, where they are seen
// again. Deleted ones pull others to a page that was read: the list is not whole then.
func (r *server) pass(ctx context.Context, path, id string) (_ []map[string]any, whole bool, err error) {
	seen, list := map[string]bool{}, []map[string]any{}
	first, last, shrunk := 0, 0, false
	for page := 0; ; page++ {
		p, err := r.page(ctx, path, page)
		if page > 0 && isUnknownPath(err) { // the list exists, and must not pass for one that does not
			return nil, false, fmt.Errorf("page %d of the list: %s", page, errorText(err))
		}
		if err != nil {
			return nil, false, err
		}
		if p.Results == nil && p.Paging.Size == nil {
			return nil, false, errors.New("the response is not a list: check the URL")
		}
		for _, it := range p.Results {
			key, _ := it[id].(string)
			if key == "" {
				return nil, false, fmt.Errorf("an object has no %s: the server does not implement the /subscriptions/1 API", id)
			}
			if !seen[key] {
				seen[key] = true
				list = append(list, it)
			}
		}
		if len(list) > r.maxObjects {
			return nil, false, fmt.Errorf("there are more than %d objects", r.maxObjects)
		}
		if page == 0 {
			first = p.Paging.TotalResults
		}
		shrunk = shrunk || p.Paging.TotalResults < last
		last = p.Paging.TotalResults
		if len(p.Results) == 0 || page+1 >= p.Paging.TotalPages {
			return list, !shrunk && len(list) >= first, nil
		}
	}
}

// page requests one page of the list at path.
func (r *server) page(ctx context.Context, path string, page int) (p listPage, _ error) {
	q := url.Values{"page": {strconv.Itoa(page)}, "size": {strconv.Itoa(model.MaxPageSize)}}
	err := r.read(ctx, func() error {
		p = listPage{}
		return r.c.Do(ctx, http.MethodGet, path+"?"+q.Encode(), nil, &p)
	})
	return p, err
}

// read calls request within the rate limit, and retries while the server is overloaded.
func (r *server) read(ctx context.Context, request func() error) error {
	wait := firstReadWait
	for try := 1; ; try++ {
		if err := r.limiter.Wait(ctx); err != nil {
			return err
		}
		err := request()
		if err == nil {
			r.responded = true
			return nil
		}
		if try == maxReadTries || ctx.Err() != nil || !r.retryable(err) {
			return err
		}
		d := retryAfter(err, wait)
		wait = min(2*wait, maxReadWait)
		if d > maxRetryAfter {
			return fmt.Errorf("%w; the server asked to wait %s: run the command again then", err, d)
		}
		if err := r.sleep(ctx, d); err != nil {
			return err
		}
	}
}

// retryable reports whether an error may be temporary. If a server has never responded,
// its URL is more likely wrong.
func (r *server) retryable(err error) bool {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return false
	}
	if e.Code == model.CodeLimit {
		return true
	}
	return r.responded && (e.Code == model.CodeUnavailable || e.Code == model.CodeUnknownOutcome || e.Code == model.CodeInternal)
}

// retryAfter is the wait that a server asks for, or other if it names none.
func retryAfter(err error, other time.Duration) time.Duration {
	if e, ok := errors.AsType[*model.Error](err); ok && e.RetryAfter > 0 {
		return time.Duration(min(e.RetryAfter, 1<<30)) * time.Second
	}
	return other
}

// write makes one change, and retries only if the server certainly did not apply it.
func (r *server) write(ctx context.Context, method, path string, body, out any) error {
	for n := 1; ; n++ {
		if err := r.limiter.Wait(ctx); err != nil {
			return err
		}
		var warnings []string
		err := r.c.Do(client.KeepWarnings(ctx, &warnings), method, path, body, out)
		for _, text := range warnings {
			r.warn(text)
		}
		code := model.CodeOf(err)
		wait := retryAfter(err, min(maxReadWait, firstReadWait<<(n-1)))
		if err == nil || n == maxReadTries || code != model.CodeLimit && code != model.CodeUnavailable || wait > maxRetryAfter {
			return err
		}
		if err := r.sleep(ctx, wait); err != nil {
			return err
		}
	}
}

// isUnknownPath reports whether a server may not have the list or the operation that was asked for.
func isUnknownPath(err error) bool {
	code := model.CodeOf(err)
	return err != nil && (code == model.CodeInvalid || code == model.CodeNotFound)
}

// isRejection reports whether the server has refused only this one change, so that the import can continue.
func isRejection(err error) bool {
	return err != nil && slices.Contains([]model.Code{
		model.CodeInvalid, model.CodeQuota, model.CodeTooLarge, model.CodeNotFound, model.CodeExists, model.CodeInUse, model.CodeConflict,
	}, model.CodeOf(err))
}

// errorText is the status and full text of an error response, in one line.
func errorText(err error) string {
	if e, ok := errors.AsType[*client.StatusError](err); ok {
		return fmt.Sprintf("%d: %s", e.Status, e.Text)
	}
	return strings.ReplaceAll(strings.TrimSpace(err.Error()), "\n", "; ")
}
