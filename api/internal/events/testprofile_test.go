package events_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/dispatch/event"
)

// hangingWebhook fails each test after the profile's read timeout, unless the test ends first.
type hangingWebhook struct {
	apitest.FakeWatcher
	readTimeout time.Duration
}

func (w *hangingWebhook) TestProfile(ctx context.Context, _, _, _, _ string) (event.TestReport, error) {
	failure := "timeout while waiting for a response"
	select {
	case <-time.After(w.readTimeout):
	case <-ctx.Done():
		failure = "the attempt was canceled"
	}
	return event.TestReport{Attempt: event.Attempt{Attempt: 1, Outcome: "temporary", Error: failure}}, nil
}

func TestTestProfile_namesItsOwnLimit(t *testing.T) {
	t.Parallel()
	for readTimeout, want := range map[time.Duration]string{
		event.MaxTestTime - time.Second: `"timeout while waiting for a response"`,
		event.MaxTestTime + time.Second: `"the attempt was canceled: a test ends after 45 s, but deliveries wait`,
	} {
		synctest.Test(t, func(t *testing.T) {
			h := apitest.New(t, func(o *api.Options) { o.Watcher = &hangingWebhook{readTimeout: readTimeout} })
			got := h.Must(t, "POST", "/events/1/profiles/prof-1/test", apitest.KeyFull, `{"channel":"SMS","event":"DELIVERY"}`, 200)
			if !strings.Contains(got, want) {
				t.Errorf("with a read timeout of %s: got %s, want %s", readTimeout, got, want)
			}
		})
	}
}
