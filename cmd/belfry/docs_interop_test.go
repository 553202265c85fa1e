//go:build interop

package main

import (
	"encoding/json"
	"html"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
)

// docsOrder lets each example of /docs find what it needs: what is made is used, then
// deleted.
const docsOrder = `livez readyz metrics home docs getDocument
create-subscription get-subscription get-subscriptions get-all-subscriptions
create-security-settings get-security-setting get-security-settings update-security-settings
create-profile get-profile get-profiles update-profile update-subscription get-endpoint update-endpoint
upload-certificate get-certificate-details get-certificates-details-page get-certificate-status get-certificates-statuses-page test-connection-to-webhook testRenewal renewCertificate delete-certificate
publishEvents getEvent searchEvents search matchEvent evaluateExpressions testProfile retryProfile getEventHealth getSigningSecret getSigningSecrets rotateSigningSecret showStats showSeries exportUsage listDestinations tailEvents
listDeadLetters getDeadLetter getSentBody getMissedEvents replayDeadLetter countReplay startReplay getReplay listReplays cancelReplay countRecovery recoverEvents resendDelivery discardDeadLetters pollEvents confirmEvents
startErasure getErasure listErasures
createAccount getAccount listAccounts getClusterQuotas setClusterQuotas getAccountQuotas setAccountQuotas getAccountSigningSecret rotateAccountSigningSecret
createUser getUser listUsers listUserKeys openSession renewSession endSession beginSignIn finishSignIn changePassword updateUser deleteUser
createPortalLink openPortalSession revokePortalLink
createKey getKey listKeys issueToken showSession updateKey deleteKey listAudit updateAccount deleteAccount listDeletedAccounts listDeletedAudit
listNodes listPartitions showClusterHealth listDigests listEventGroups setEventGroups backUp showMasterKeys rotateMasterKey
showAuthority createJoinToken listJoinTokens revokeJoinToken
delete-subscription delete-profile delete-security-settings
putChannel updateChannel hideBuiltInChannels getChannel listChannels deleteChannel setProfileDefaults getProfileDefaults
getConfigurationSchema applyConfiguration delete-endpoint
drainNode undrainNode transferLeader removeNode`

var (
	docsArticle = regexp.MustCompile(`(?s)<article id="([^"]+)">(.*?)</article>`)
	docsCurl    = regexp.MustCompile(`(?s)<pre><code>(curl .*?)</code></pre>`)
	docsSuccess = regexp.MustCompile(`<td>(2\d\d)</td>`)
	docsUpload  = regexp.MustCompile(`"certificateContent": ?"(LS0t[^"]+)"`)
	// docsMade finds what an answer says that later examples need.
	docsMade = regexp.MustCompile(`"(keyId|deliveryId|replayId|erasureId|linkId|cursor|url|token|key)":"([^"]+)"`)
)

// docsRefused are answers of a cluster without an authority of its own, as --dev makes it,
// and without an identity provider.
var docsRefused = map[string]string{"showAuthority": "404", "createJoinToken": "409", "revokeJoinToken": "404", "beginSignIn": "404", "finishSignIn": "404"}

// TestInterop_docsPage runs every command of /docs against a new cluster of three, and
// expects the success that the page names, or the refusal in docsRefused.
func TestInterop_docsPage(t *testing.T) {
	t.Parallel()
	for _, tool := range []string{"bash", "curl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("the page needs %s: install it", tool)
		}
	}
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/down" {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	defer hook.Close()
	secure := httptest.NewTLSServer(hook.Config.Handler)
	defer secure.Close()

	const key = "docs-test-key-0123"
	_, urls := startThree(t, key)
	c, err := client.New(client.Options{BaseURLs: urls, Key: client.Secret(key)})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateSubscription(t.Context(), "SMS", client.Subscription{SubscriptionID: "down", Events: []client.EventName{}, Profile: client.Profile{
		ProfileID: "down", Webhook: &client.Webhook{NotifyURL: hook.URL + "/down"}, Retry: &client.RetryPolicy{Policy: "custom", Schedule: []int64{1}, MaxAttempts: 1},
	}}); err != nil {
		t.Fatal(err)
	}

	_, page := get(t, urls[0]+"/docs", "")
	articles := map[string]string{}
	for _, a := range docsArticle.FindAllStringSubmatch(page, -1) {
		articles[a[1]] = a[2]
	}
	made := map[string]string{"token": "none"}
	dir := t.TempDir()
	for op := range strings.FieldsSeq(docsOrder) {
		article, ok := articles[op]
		if !ok {
			t.Errorf("the page has no operation %s", op)
			continue
		}
		delete(articles, op)
		// What other examples left in use.
		switch op {
		case "getDeadLetter", "resendDelivery":
			made["deliveryId"] = deadLetter(t, c)
		case "pollEvents":
			if err = c.Do(t.Context(), http.MethodPut, "/subscriptions/1/profiles/shop-hook", map[string]string{"delivery": "PULL"}, nil); err == nil {
				err = c.Do(t.Context(), http.MethodPost, "/subscriptions/1/subscription/MMS", client.Subscription{SubscriptionID: "polled", Events: []client.EventName{}, Profile: client.Profile{ProfileID: "shop-hook"}}, nil)
			}
			if err == nil {
				_, err = c.PublishRaw(t.Context(), "application/json", []byte(`{"channel":"MMS","event":"DELIVERY","payload":{}}`), false)
			}
		case "testRenewal":
			upload := docsUpload.FindStringSubmatch(html.UnescapeString(page))
			_, err = c.CreateCertificate(t.Context(), client.NewCertificate{CertificateID: "shop-client-2028", Content: upload[1], Passphrase: "c2VjcmV0"})
		case "delete-subscription":
			err = c.DeleteSubscription(t.Context(), "MMS", "polled")
		case "delete-profile":
			err = c.DeleteSubscription(t.Context(), "SMS", "shop-all")
		case "delete-security-settings":
			err = c.DeleteProfile(t.Context(), "shop-hook-2")
		}
		if err != nil {
			t.Fatal(err)
		}
		want := docsSuccess.FindStringSubmatch(article)[1]
		if refused, ok := docsRefused[op]; ok {
			want = refused
		}
		if op == "startErasure" { // its 200 is for a dry run
			want = "202"
		}
		examples, _, _ := strings.Cut(article, "<h4>")
		_, linkToken, _ := strings.Cut(made["url"], "token=")
		for _, m := range docsCurl.FindAllStringSubmatch(examples, -1) {
			line := strings.NewReplacer(
				"blfp_token-of-the-link", linkToken, "0k3v9x2m7q1c", made["linkId"], "AAAAAAAAAAACGNQBq3x0kAB2m0c1Xh8pT4uWkfE", made["cursor"],
				`"webhookUrl":"https://hooks.shop.example`, `"webhookUrl":"`+secure.URL, "https://hooks.shop.example", hook.URL, "https://id.shop.example", hook.URL,
				"019ab5c0-0000-7000-8000-000000000001", made["replayId"], "019ab5c0-0000-7000-8000-000000000002", made["keyId"], "019ab5c0-0000-7000-8000-000000000003", made["deliveryId"],
				"019ab5c0-0000-7000-8000-00000000000e", made["erasureId"],
			).Replace(html.UnescapeString(m[1]))
			env := []string{"API=" + urls[1], "KEY=" + key, "TOKEN=" + made["token"], "KEY_ID=" + made["keyId"]}
			if op == "issueToken" {
				env = append(env, "KEY="+made["key"])
			}
			body := filepath.Join(dir, "body")
			cmd := exec.CommandContext(t.Context(), "bash", "-c", strings.Replace(line, "curl", "curl -sS --max-time 20 -w '%{http_code}' -o "+body, 1))
			if op == "tailEvents" { // it goes on
				cmd.Args[2] = strings.Replace(cmd.Args[2], "--max-time 20", "--max-time 1", 1)
			}
			cmd.Env = append(os.Environ(), env...)
			out, err := cmd.Output()
			answer, _ := os.ReadFile(body)
			if string(out) != want {
				t.Errorf("%s: %s, want %s: %v\n%s\n%.600s", op, out, want, err, line, answer)
			}
			for _, m := range docsMade.FindAllStringSubmatch(string(answer), -1) {
				if !strings.HasPrefix(op, "list") && op != "showSession" {
					made[m[1]] = m[2]
				}
			}
		}
	}
	for op := range articles {
		t.Errorf("no example of %s was tried: add it to docsOrder", op)
	}
}

// deadLetter waits for one.
func deadLetter(t *testing.T, c *client.Client) string {
	t.Helper()
	for range 600 {
		var list struct {
			DeadLetters []struct{ DeliveryID string }
		}
		var raw json.RawMessage
		if err := c.Do(t.Context(), http.MethodGet, "/events/1/dead-letters", nil, &raw); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(raw, &list); err != nil {
			t.Fatal(err)
		}
		if len(list.DeadLetters) > 0 {
			return list.DeadLetters[0].DeliveryID
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Fatal("no dead letter")
	return ""
}
