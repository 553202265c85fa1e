package node

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

const erasuresPath = "/events/1/erasures"

// holding returns the files of the cluster that have a text as it is.
func (c *testCluster) holding(text string) (files []string) {
	c.tb.Helper()
	_ = filepath.WalkDir(c.root, func(path string, _ fs.DirEntry, _ error) error { // files come and go
		if b, err := os.ReadFile(path); err == nil && bytes.Contains(b, []byte(text)) {
			files = append(files, strings.TrimPrefix(path, c.root))
		}
		return nil
	})
	return files
}

func (c *testCluster) awaitErasure(tn *testNode, path string, ok func(client.Erasure) bool) (x client.Erasure) {
	c.tb.Helper()
	c.eventually("the erasure gets there", func() bool {
		x = decode[client.Erasure](c.tb, c.must(tn, http.MethodGet, path, nil))
		return ok(x)
	})
	return x
}

func erasureDone(x client.Erasure) bool { return x.State == client.ErasureDone }

//test:long
func TestNode_erasure(t *testing.T) {
	t.Parallel()
	const digits = "385987650432"
	c := newTestCluster(t, 3)
	first := c.nodes[0]
	c.waitBalanced(first, "n1", "n2", "n3")
	for name, url := range map[string]string{"OPEN": newHook(t).URL, "CLICK": refused(t).URL} {
		c.must(first, http.MethodPost, "/subscriptions/1/subscription/EMAIL", map[string]any{
			"subscriptionId": name, "events": []string{name},
			"profile": map[string]any{"profileId": name, "webhook": map[string]any{"notifyUrl": url}, "retry": map[string]any{"policy": "custom", "schedule": []int{3600}}},
		})
	}
	want := map[string]event.Status{"OPEN": event.StatusDelivered, "CLICK": event.StatusRetrying, "DELIVERY": ""}
	post := func(id, name, to string) answer {
		return c.must(c.nodes[2], http.MethodPost, "/events/1/events", map[string]any{"eventId": id, "channel": "EMAIL", "event": name, "payload": map[string]any{"text": "call +" + to}})
	}
	shows := func(tn *testNode, id string, status event.Status, erased bool) {
		t.Helper()
		c.eventually(fmt.Sprintf("%s is %s, erased: %v", id, status, erased), func() bool {
			a, _ := c.served(tn, http.MethodGet, "/events/1/events/"+id, nil)
			if a.status != http.StatusOK {
				return false
			}
			rec := decode[event.Record](t, a)
			if rec.Erased != erased || bytes.Contains(a.body, []byte("call +")) == erased {
				t.Fatalf("%s on %s: %s", id, tn.cfg.NodeID, a)
			}
			return status == "" || rec.Deliveries[0].Status == status
		})
	}
	for name, status := range want {
		post("his-"+name, name, digits)
		post("other-"+name, name, "1"+digits[1:])
		shows(first, "his-"+name, status, false)
	}
	search := map[string]string{"search": "+" + digits}
	c.eventually("the dry run counts each event once", func() bool {
		return decode[client.ErasurePreview](t, c.must(first, http.MethodPost, erasuresPath+"?dryRun=true", search)).Events == 3
	})
	list := client.ErasureTerms{Searches: []string{digits[1:], digits}, Values: []string{"call +" + digits}}
	for _, tn := range c.nodes {
		got := decode[client.ErasurePreview](t, c.must(tn, http.MethodPost, erasuresPath+"?dryRun=true", list)).TermCounts
		if !slices.Equal(got, []client.ErasureTermCount{{}, {Events: 3}, {Events: 3}}) {
			t.Errorf("%s counts the terms as %+v", tn.cfg.NodeID, got)
		}
	}
	kept := filepath.Join(first.cfg.DataDir, datadir.KeptPrefix+"1")
	if err := os.WriteFile(kept, []byte(digits), 0o600); err != nil {
		t.Fatal(err)
	}

	c.stop(c.nodes[2])
	path := c.must(first, http.MethodPost, erasuresPath, search).header.Get("Location")
	job, err := fsm.Erasures{Writer: first.writer}.Get(model.DefaultAccount, filepath.Base(path))
	sealed := base64.StdEncoding.EncodeToString(job.Search)
	if err != nil || len(c.holding(sealed)) == 0 {
		t.Fatalf("the sealed term is in no file yet: %v", err)
	}
	c.awaitErasure(c.nodes[1], path, func(x client.Erasure) bool {
		return slices.Equal(x.WaitingFor, []string{"n3"}) && slices.Equal(x.UnreachableNodes, []string{"n3"})
	})
	c.nodes[2] = c.start(c.nodes[2].cfg)
	want["CLICK"] = event.StatusDropped
	for name, status := range want {
		shows(c.nodes[2], "his-"+name, status, true)
		shows(c.nodes[2], "other-"+name, "", false)
	}
	if x := c.awaitErasure(first, path, erasureDone); x.Events != 3 {
		t.Errorf("done: %+v", x)
	}
	audit := c.must(first, http.MethodGet, "/accounts/1/accounts/default/audit?size=2", nil).String()
	if files := append(c.holding(digits), c.holding(sealed)...); len(files) > 0 || strings.Contains(c.log.String()+audit, digits) || !strings.Contains(audit, `"member":"events","after":"3"`) {
		t.Errorf("left in %v, or in the log or the audit log: %s", files, audit)
	}
	if a := post("his-OPEN", "OPEN", digits); !strings.Contains(a.String(), string(event.Duplicate)) {
		t.Errorf("the id no longer deduplicates: %s", a)
	}
}

func TestNode_erasesDeletedAccountAndKeepsRetention(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	n, hook := c.nodes[0], newHook(t)
	post := func(id string) {
		c.must(n, http.MethodPost, "/events/1/events?accountId=shop", map[string]any{
			"eventId": id, "channel": "EMAIL", "event": "OPEN", "payload": map[string]any{"text": "text-of-" + id}, "webhook": map[string]any{"url": hook.URL},
		})
		hook.Next(t)
	}
	erased := func(id string, want bool) {
		t.Helper()
		c.eventually(fmt.Sprintf("%s is delivered, erased: %v", id, want), func() bool {
			rec := decode[event.Record](t, c.must(n, http.MethodGet, "/events/1/events/"+id+"?accountId=shop", nil))
			return rec.Deliveries[0].Status == event.StatusDelivered && rec.Erased == want
		})
	}
	c.must(n, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "shop"})
	post("former")
	erased("former", false)
	c.must(n, http.MethodDelete, "/accounts/1/accounts/shop", nil)
	c.must(n, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "shop"})
	post("namesake")
	jobs := decode[client.Page[client.Erasure]](t, c.must(n, http.MethodGet, erasuresPath, nil)).Results
	if x := c.awaitErasure(n, erasuresPath+"/"+jobs[0].ErasureID, erasureDone); x.DeletedAccountID != "shop" || x.Events != 1 || len(c.holding("text-of-former")) > 0 {
		t.Errorf("%+v has left %v", x, c.holding("text-of-former"))
	}
	erased("namesake", false)

	c.must(n, http.MethodPut, "/accounts/1/accounts/shop", map[string]any{"payloadRetentionSeconds": 0})
	post("brief")
	erased("brief", true)
	erased("namesake", true)
}
