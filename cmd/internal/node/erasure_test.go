package node_test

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
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

const erasuresPath = "/events/1/erasures"

// filesHolding returns the files of the cluster that have a text as it is.
func filesHolding(c *nodetest.Cluster, text string) (files []string) {
	c.TB.Helper()
	_ = filepath.WalkDir(c.Root, func(path string, _ fs.DirEntry, _ error) error { // files come and go
		if b, err := os.ReadFile(path); err == nil && bytes.Contains(b, []byte(text)) {
			files = append(files, strings.TrimPrefix(path, c.Root))
		}
		return nil
	})
	return files
}

func awaitErasure(c *nodetest.Cluster, tn *nodetest.Node, path string, ok func(client.Erasure) bool) (x client.Erasure) {
	c.TB.Helper()
	c.Eventually("the erasure gets there", func() bool {
		x = nodetest.Decode[client.Erasure](c.TB, c.Must(tn, http.MethodGet, path, nil))
		return ok(x)
	})
	return x
}

func erasureDone(x client.Erasure) bool { return x.State == client.ErasureDone }

//test:long
func TestNode_erasure(t *testing.T) {
	t.Parallel()
	const digits = "385987650432"
	c := nodetest.NewCluster(t, 3)
	first := c.Nodes[0]
	c.WaitBalanced(first, "n1", "n2", "n3")
	for name, url := range map[string]string{"OPEN": nodetest.NewHook(t).URL, "CLICK": nodetest.RefusingHook(t).URL} {
		c.Must(first, http.MethodPost, "/subscriptions/1/subscription/EMAIL", map[string]any{
			"subscriptionId": name, "events": []string{name},
			"profile": map[string]any{"profileId": name, "webhook": map[string]any{"notifyUrl": url}, "retry": map[string]any{"policy": "custom", "schedule": []int{3600}}},
		})
	}
	want := map[string]event.Status{"OPEN": event.StatusDelivered, "CLICK": event.StatusRetrying, "DELIVERY": ""}
	post := func(id, name, to string) nodetest.Response {
		return c.Must(c.Nodes[2], http.MethodPost, "/events/1/events", map[string]any{"eventId": id, "channel": "EMAIL", "event": name, "payload": map[string]any{"text": "call +" + to}})
	}
	shows := func(tn *nodetest.Node, id string, status event.Status, erased bool) {
		t.Helper()
		c.Eventually(fmt.Sprintf("%s is %s, erased: %v", id, status, erased), func() bool {
			a, _ := c.Served(tn, http.MethodGet, "/events/1/events/"+id, nil)
			if a.Status != http.StatusOK {
				return false
			}
			rec := nodetest.Decode[event.Record](t, a)
			if rec.Erased != erased || bytes.Contains(a.Body, []byte("call +")) == erased {
				t.Fatalf("%s on %s: %s", id, tn.Config.NodeID, a)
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
	c.Eventually("the dry run counts each event once", func() bool {
		return nodetest.Decode[client.ErasurePreview](t, c.Must(first, http.MethodPost, erasuresPath+"?dryRun=true", search)).Events == 3
	})
	list := client.ErasureTerms{Searches: []string{digits[1:], digits}, Values: []string{"call +" + digits}}
	for _, tn := range c.Nodes {
		got := nodetest.Decode[client.ErasurePreview](t, c.Must(tn, http.MethodPost, erasuresPath+"?dryRun=true", list)).TermCounts
		if !slices.Equal(got, []client.ErasureTermCount{{}, {Events: 3}, {Events: 3}}) {
			t.Errorf("%s counts the terms as %+v", tn.Config.NodeID, got)
		}
	}
	kept := filepath.Join(first.Config.DataDir, datadir.KeptPrefix+"1")
	if err := os.WriteFile(kept, []byte(digits), 0o600); err != nil {
		t.Fatal(err)
	}

	c.Stop(c.Nodes[2])
	path := c.Must(first, http.MethodPost, erasuresPath, search).Header.Get("Location")
	job, err := fsm.Erasures{Writer: first.Writer()}.Get(model.DefaultAccount, filepath.Base(path))
	sealed := base64.StdEncoding.EncodeToString(job.Search)
	if err != nil || len(filesHolding(c, sealed)) == 0 {
		t.Fatalf("the sealed term is in no file yet: %v", err)
	}
	awaitErasure(c, c.Nodes[1], path, func(x client.Erasure) bool {
		return slices.Equal(x.WaitingFor, []string{"n3"}) && slices.Equal(x.UnreachableNodes, []string{"n3"})
	})
	c.Nodes[2] = c.Start(c.Nodes[2].Config)
	want["CLICK"] = event.StatusDropped
	for name, status := range want {
		shows(c.Nodes[2], "his-"+name, status, true)
		shows(c.Nodes[2], "other-"+name, "", false)
	}
	if x := awaitErasure(c, first, path, erasureDone); x.Events != 3 {
		t.Errorf("done: %+v", x)
	}
	audit := c.Must(first, http.MethodGet, "/accounts/1/accounts/default/audit?size=2", nil).String()
	if files := append(filesHolding(c, digits), filesHolding(c, sealed)...); len(files) > 0 || strings.Contains(c.Log.String()+audit, digits) || !strings.Contains(audit, `"member":"events","after":"3"`) {
		t.Errorf("left in %v, or in the log or the audit log: %s", files, audit)
	}
	if a := post("his-OPEN", "OPEN", digits); !strings.Contains(a.String(), string(event.Duplicate)) {
		t.Errorf("the id no longer deduplicates: %s", a)
	}
}

func TestNode_erasesDeletedAccountAndKeepsRetention(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n, hook := c.Nodes[0], nodetest.NewHook(t)
	post := func(id string) {
		c.Must(n, http.MethodPost, "/events/1/events?accountId=shop", map[string]any{
			"eventId": id, "channel": "EMAIL", "event": "OPEN", "payload": map[string]any{"text": "text-of-" + id}, "webhook": map[string]any{"url": hook.URL},
		})
		hook.Next(t)
	}
	erased := func(id string, want bool) {
		t.Helper()
		c.Eventually(fmt.Sprintf("%s is delivered, erased: %v", id, want), func() bool {
			rec := nodetest.Decode[event.Record](t, c.Must(n, http.MethodGet, "/events/1/events/"+id+"?accountId=shop", nil))
			return rec.Deliveries[0].Status == event.StatusDelivered && rec.Erased == want
		})
	}
	c.Must(n, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "shop"})
	post("former")
	erased("former", false)
	c.Must(n, http.MethodDelete, "/accounts/1/accounts/shop", nil)
	c.Must(n, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "shop"})
	post("namesake")
	jobs := nodetest.Decode[client.Page[client.Erasure]](t, c.Must(n, http.MethodGet, erasuresPath, nil)).Results
	if x := awaitErasure(c, n, erasuresPath+"/"+jobs[0].ErasureID, erasureDone); x.DeletedAccountID != "shop" || x.Events != 1 || len(filesHolding(c, "text-of-former")) > 0 {
		t.Errorf("%+v has left %v", x, filesHolding(c, "text-of-former"))
	}
	erased("namesake", false)

	c.Must(n, http.MethodPut, "/accounts/1/accounts/shop", map[string]any{"payloadRetentionSeconds": 0})
	post("brief")
	erased("brief", true)
	erased("namesake", true)
}
