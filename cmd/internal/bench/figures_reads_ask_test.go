//go:build chaos && linux

package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/job"
)

const (
	pageEvents = 50
	// readsPatience bounds each request, command and wait.
	readsPatience = 10 * time.Minute
	readsPoll     = 50 * time.Millisecond
)

// question is one read or job through one interface.
type question struct {
	through string
	ask     func(context.Context, *haystack) (answer string, _ error)
}

// await reports whether done became true in time.
func await(ctx context.Context, done func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, readsPatience)
	defer cancel()
	for ctx.Err() == nil && !done() {
		job.Sleep(ctx, readsPoll)
	}
	return ctx.Err() == nil
}

// expand fills in what differs between haystacks.
func (h *haystack) expand(s string) string {
	return strings.NewReplacer("{began}", h.began.Format(time.RFC3339), "{from}", h.burstFrom.Format(time.RFC3339), "{to}", h.burstTo.Format(time.RFC3339),
		"{dir}", filepath.Dir(h.node.Dir())).Replace(s)
}

// send makes a request, which is a POST if it has a body.
func (h *haystack) send(ctx context.Context, path, body string, header http.Header) (string, error) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	req := must(http.NewRequestWithContext(ctx, method, h.node.URL()+h.expand(path), strings.NewReader(h.expand(body))))
	req.Header = header
	resp, err := h.browser.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("status %d", resp.StatusCode)
	}
	return string(answer), err
}

func (h *haystack) signIn(ctx context.Context) {
	h.browser = &http.Client{Jar: must(cookiejar.New(nil))}
	form := http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}
	must(h.send(ctx, "/console/sign-in", "way=key&key="+adminKey, form.Clone()))
	link := must(h.admin.CreatePortalLink(ctx, "default", client.PortalLinkRequest{ExpiresInSeconds: 86400}))
	door := must(url.Parse(link.URL.Reveal()))
	must(h.send(ctx, door.RequestURI(), "", http.Header{}))
	must(h.send(ctx, door.Path, door.RawQuery, form))
	h.portal = "/portal/" + link.LinkID
}

func viaAPI(path, body, accept string) question {
	return question{"API", func(ctx context.Context, h *haystack) (string, error) {
		return h.send(ctx, path, body, http.Header{"Authorization": {"App " + adminKey}, "Content-Type": {"application/json"}, "Accept": {accept}})
	}}
}

func apiGet(path string) question        { return viaAPI(path, "", "*/*") }
func apiPost(path, body string) question { return viaAPI(path, body, "*/*") }
func apiCSV(path string) question        { return viaAPI(path, "", "text/csv") }

// apiPage follows the cursor until it has a full page or the end of the list.
func apiPage(path string) question {
	return question{"API", func(ctx context.Context, h *haystack) (string, error) {
		var all strings.Builder
		for found, cursor := 0, ""; ; {
			answer, err := apiGet(fmt.Sprintf("%s&limit=%d%s", path, pageEvents-found, cursor)).ask(ctx, h)
			var page struct {
				Events, DeadLetters []struct{}
				NextCursor          string
			}
			if err != nil {
				return "", err
			}
			all.WriteString(answer)
			err = json.Unmarshal([]byte(answer), &page)
			found += len(page.Events) + len(page.DeadLetters)
			if err != nil || found >= pageEvents || page.NextCursor == "" {
				return all.String(), err
			}
			cursor = "&cursor=" + url.QueryEscape(page.NextCursor)
		}
	}}
}

func eventPage(query string) question { return apiPage("/events/1/events?" + query) }
func deadPage(query string) question  { return apiPage("/events/1/dead-letters?" + query) }

// apiJob starts a replay job, and returns it once it has ended and the webhook has had a request.
// With cancel, that request ends it.
func apiJob(path, body string, cancel bool) question {
	return question{"API", func(ctx context.Context, h *haystack) (string, error) {
		answer, err := apiPost(path, body).ask(ctx, h)
		var j event.ReplayJob
		if err != nil || json.Unmarshal([]byte(answer), &j) != nil {
			return answer, err
		}
		arrived := func() bool { return h.hook.first.Load() != nil }
		if !await(ctx, func() bool {
			if cancel && arrived() {
				_, _ = h.admin.CancelReplay(ctx, j.ID) // it may have ended
			}
			j, err = h.admin.Replay(ctx, j.ID)
			return err != nil || j.State != event.ReplayRunning && (j.Replayed == 0 || arrived())
		}) {
			err = errors.New("it did not end")
		}
		return string(must(json.Marshal(j))), err
	}}
}

// afterRepair first ends the outage of the busy profile "dead", and closes its circuit breaker.
func afterRepair(q question) question {
	return question{q.through, func(ctx context.Context, h *haystack) (string, error) {
		h.hook.repaired.Store(true)
		if _, err := apiPost("/events/1/profiles/dead/test", `{"channel":"SMS","event":"DELIVERY"}`).ask(ctx, h); err != nil {
			return "", err
		}
		h.hook.first.Store(nil)
		return q.ask(ctx, h)
	}}
}

func viaGo(call func(context.Context, *haystack) (any, error)) question {
	return question{"Go", func(ctx context.Context, h *haystack) (string, error) {
		result, err := call(ctx, h)
		return string(must(json.Marshal(result))), err
	}}
}

func viaCommand(line string) question {
	return question{"command", func(ctx context.Context, h *haystack) (string, error) {
		cmd := exec.CommandContext(ctx, h.binary, strings.Fields(h.expand(line))...)
		cmd.Env = append(process.Environ(), "BELFRY_URL="+h.node.URL(), "BELFRY_API_KEY="+adminKey, h.expand("XDG_CONFIG_HOME={dir}"))
		out, err := cmd.CombinedOutput()
		return string(out), err
	}}
}

func viaConsole(path string) question {
	return question{"console", func(ctx context.Context, h *haystack) (string, error) {
		return h.send(ctx, "/console"+path, "", http.Header{})
	}}
}

func viaPortal(path string) question {
	return question{"portal", func(ctx context.Context, h *haystack) (string, error) {
		return h.send(ctx, h.portal+path, "", http.Header{})
	}}
}
