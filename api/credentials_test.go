package api

import (
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api/internal/passhash"
)

// At most as many passwords as the queue holds are worked on or wait; one more
// is told to come again.
func TestPasswords_queue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := userHarness(t)
		release := make(chan struct{})
		for i := range passhash.QueueSize { // each of another network
			go func() {
				done, err := h.router.auth.passwords.Acquire(t.Context(), jsonf("%d", i))
				if err != nil {
					t.Error(err)
					return
				}
				<-release
				done()
			}()
		}
		synctest.Wait()
		body := `{"username":"ana","password":"` + password + `"}`
		scenario{method: "POST", url: sessionPath, body: body, status: 429, headers: map[string]string{"Retry-After": "1"}}.on(t, h)
		h.must(t, "POST", acmeUsers, keyFull, `{"username":"u","password":"`+password+`","scopes":[]}`, 429)
		h.must(t, "PUT", acmeUsers+"/ana", keyFull, `{"password":"`+password+`"}`, 429)
		release <- struct{}{}
		synctest.Wait()
		time.AfterFunc(time.Millisecond, func() { close(release) }) // once the sign-in is in the queue
		h.must(t, "POST", sessionPath, "", body, 200)
	})
}
