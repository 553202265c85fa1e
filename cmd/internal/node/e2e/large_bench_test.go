package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/importer"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/fsm/model"
)

// BenchmarkLargeApply reports the longest post of one account while another applies subscriptions,
// in requests of nearly the largest size.
func BenchmarkLargeApply(b *testing.B) {
	const size = 16_000
	for _, n := range []int{size, 10 * size} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			c := nodetest.NewCluster(b, 1)
			at := c.Nodes[0]
			c.Must(at, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "acme"})
			c.Must(at, http.MethodPut, "/accounts/1/configuration", manySubscriptions(0, 1))
			var customer struct{ Key string }
			key := c.Must(at, http.MethodPost, "/accounts/1/accounts/acme/keys", map[string]any{"scopes": []string{"subscriptions:manage"}})
			if err := json.Unmarshal(key.Body, &customer); err != nil {
				b.Fatal(err)
			}
			var pause, wall time.Duration
			made, posts, begin := 0, 0, nodetest.CPUTime()
			for b.Loop() {
				for range n / size {
					body, done := manySubscriptions(made, size), make(chan error, 1)
					made += size
					go func() {
						done <- put(&http.Client{}, customer.Key, "http://"+at.APIAddr()+"/accounts/1/configuration", body)
					}()
					for tick := time.Tick(50 * time.Millisecond); len(done) == 0; <-tick {
						used, sent := nodetest.CPUTime(), time.Now()
						posts++
						c.Must(at, http.MethodPost, "/events/1/events", nodetest.SMSReport(strconv.Itoa(posts)))
						pause, wall = max(pause, nodetest.CPUTime()-used), max(wall, time.Since(sent))
					}
					if err := <-done; err != nil {
						b.Fatal(err)
					}
				}
			}
			b.ReportMetric(float64(pause.Milliseconds()), "pause-cpu-ms")
			b.ReportMetric(float64(wall.Milliseconds()), "pause-ms")
			b.ReportMetric(float64((nodetest.CPUTime()-begin).Microseconds())/float64(made), "cpu-µs/subscription")
		})
	}
}

func manySubscriptions(first, n int) string {
	subs := make([]string, n)
	for i := range subs {
		subs[i] = fmt.Sprintf(`{"channel":"SMS","subscriptionId":"s%d","events":["DELIVERY"],"profile":{"profileId":"p"}}`, first+i)
	}
	return `{"profiles":[{"profileId":"p","delivery":"PULL"}],"subscriptions":[` + strings.Join(subs, ",") + `]}`
}

// BenchmarkLargeImport imports endpoints, each a profile with its signing secret and a subscription, from
// one node into another. With routing BEST, subscriptions are compared with others for warnings.
func BenchmarkLargeImport(b *testing.B) {
	for _, mode := range []model.Routing{model.RoutingAll, model.RoutingBest} {
		for _, n := range []int{1_000, 10_000} {
			b.Run(fmt.Sprint(mode, "/", n), func(b *testing.B) {
				from := nodetest.NewCluster(b, 1)
				for first := 0; first < n; first += configfile.MaxBatch {
					from.Must(from.Nodes[0], http.MethodPut, "/accounts/1/configuration", manyEndpoints(mode, first, configfile.MaxBatch))
				}
				var used time.Duration
				for b.Loop() {
					to := nodetest.NewCluster(b, 1)
					begin := nodetest.CPUTime()
					r, err := importer.Run(b.Context(), importer.Options{From: adminClient(b, from), To: adminClient(b, to), Rate: 5})
					if err := cmp.Or(err, r.Err()); err != nil {
						b.Fatal(err)
					}
					used += nodetest.CPUTime() - begin
				}
				b.ReportMetric(float64(used.Microseconds())/float64(b.N*n), "cpu-µs/endpoint")
			})
		}
	}
}

func adminClient(tb testing.TB, c *nodetest.Cluster) *client.Client {
	tb.Helper()
	admin, err := client.New(client.Options{BaseURLs: []string{"http://" + c.Nodes[0].APIAddr()}, Key: client.Secret(nodetest.AdminKey)})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(admin.CloseIdle)
	return admin
}

func manyEndpoints(mode model.Routing, first, n int) string {
	var profiles, subs []string
	for i := first; i < first+n; i++ {
		profiles = append(profiles, fmt.Sprintf(`{"profileId":"p%d","delivery":"PULL"}`, i))
		subs = append(subs, fmt.Sprintf(`{"channel":"SMS","subscriptionId":"s%[1]d","events":["DELIVERY"],"criteria":[{"applicationId":"app","entityId":"e%[1]d"}],"profile":{"profileId":"p%[1]d"}}`, i))
	}
	return fmt.Sprintf(`{"routing":%q,"profiles":[%s],"subscriptions":[%s]}`, mode, strings.Join(profiles, ","), strings.Join(subs, ","))
}

// BenchmarkLargeExport writes the file of an account with routing ALL and no overlap, which has to
// be searched to its end.
func BenchmarkLargeExport(b *testing.B) {
	for _, n := range []int{40_000, 400_000} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			o := configfile.Objects{Routing: model.RoutingAll, Subscriptions: make([]client.ChannelSubscription, n)}
			for i := range o.Subscriptions {
				s := &o.Subscriptions[i]
				s.Channel, s.SubscriptionID, s.Profile.ProfileID = "SMS", fmt.Sprint("s", i), "p"
				s.Criteria = []client.Criterion{{ApplicationID: "app", EntityID: s.SubscriptionID}}
			}
			begin := nodetest.CPUTime()
			for b.Loop() {
				if _, err := o.YAML(); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((nodetest.CPUTime()-begin).Microseconds())/float64(b.N*n), "cpu-µs/subscription")
		})
	}
}
