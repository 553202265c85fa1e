package rest_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/credential"
)

// At most as many passwords as the queue holds are worked on or wait; one more
// is told to come again.
func TestPasswords_queue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := apitest.UserHarness(t)
		release := make(chan struct{})
		for i := range credential.PasswordQueueSize { // each of another network
			go func() {
				done, err := h.Router.Auth.Passwords.Acquire(t.Context(), fmt.Sprintf("%d", i))
				if err != nil {
					t.Error(err)
					return
				}
				<-release
				done()
			}()
		}
		synctest.Wait()
		body := `{"username":"ana","password":"` + apitest.Password + `"}`
		apitest.Scenario{Method: "POST", URL: apitest.SessionPath, Body: body, Status: 429, Headers: map[string]string{"Retry-After": "1"}}.On(t, h)
		h.Must(t, "POST", apitest.AcmeUsers, apitest.KeyFull, `{"username":"u","password":"`+apitest.Password+`","scopes":[]}`, 429)
		h.Must(t, "PUT", apitest.AcmeUsers+"/ana", apitest.KeyFull, `{"password":"`+apitest.Password+`"}`, 429)
		release <- struct{}{}
		synctest.Wait()
		time.AfterFunc(time.Millisecond, func() { close(release) }) // once the sign-in is in the queue
		h.Must(t, "POST", apitest.SessionPath, "", body, 200)
	})
}
