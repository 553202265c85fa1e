//go:build interop

package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/dispatchtest"
)

const alertsKey = "alerts-test-key-0123"

// TestInterop_alerts has a real Prometheus look at a real cluster with the rules
// and the dashboard of deploy. The cause of each alert is made, and it fires.
func TestInterop_alerts(t *testing.T) {
	t.Parallel()
	prometheus, err := exec.Command("../../.ci/interop", "prometheus").Output()
	if err != nil {
		t.Skipf("Prometheus cannot be had: %v", err)
	}
	dir := t.TempDir()
	trio, err := process.Open(t.Context(), process.Options{
		Binary: binary, Dir: dir, Nodes: 3, AdminKey: alertsKey, Direct: true,
		Flags: []string{"--max-dead-letters=2", "--history-archive=" + os.DevNull + "/archive", "--backup-to=" + t.TempDir(), "--master-key-file=" + masterKeys(t)},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = trio.Close() })
	full := startFull(t)
	p := startPrometheus(t, strings.TrimSpace(string(prometheus)), dir, trio.Nodes(), full)

	hook := dispatchtest.New(t, dispatchtest.Options{Forget: true})
	hook.On("/fails", dispatchtest.Answer{Status: http.StatusInternalServerError})
	hook.On("/gone", dispatchtest.Answer{Status: http.StatusGone})
	hook.On("/missing", dispatchtest.Answer{Status: http.StatusNotFound})
	node := trio.Nodes()[0]
	post := func(path string) {
		postEvent(t, &http.Client{}, node.URL(), fmt.Sprintf(`{"channel":"SMS","event":"DELIVERY","payload":{},"webhook":{"url":%q}}`, hook.URL+path), http.StatusAccepted)
	}
	post("/fails")
	post("/gone") // its dead letter takes half of the room
	want := map[string]bool{}
	for _, name := range []string{"WebhooksFailing", "DeliveriesLate", "DeadLettersFillingUp", "CertificateExpires", "DiskNearlyFull", "EventsRefused", "EgressProxyDown", "ArchiveBehind", "BackupTooOld"} {
		want["Belfry"+name] = true
	}
	p.waitForAlerts(t, want, func() {
		full.refuse(t)
		post("/missing")
	})
	p.checkDashboard(t)

	trio.Nodes()[2].Kill()
	p.waitForAlerts(t, map[string]bool{"BelfryNodeDown": true, "BelfryMemberMissing": true}, nil)
	trio.Nodes()[1].Kill()
	p.waitForAlerts(t, map[string]bool{"BelfryNoLeader": true}, nil)
	node.Kill()
	p.waitForAlerts(t, map[string]bool{"BelfryClusterDown": true}, nil)

	// The clocks of nodes on one machine cannot differ: this one has a test of its own.
	p.seen["BelfryClockOff"] = true
	// So have those that take a load; TestNode_limitReached shows their metric.
	p.seen["BelfryLimitReached"], p.seen["BelfryConnectionsClosedEarly"] = true, true
	// And the one that takes two full disks; TestCopies_removal shows its metric.
	p.seen["BelfryHistoryNotCopied"] = true
	// TestArchive_losses shows the metric of this one.
	p.seen["BelfryArchiveIncomplete"] = true
	// The tests of drift, diskguard and logqueue show what these count, and TestInterop_alertRules fires them.
	p.seen["BelfrySettingsDiffer"], p.seen["BelfryFileDescriptorsLow"], p.seen["BelfryLogLinesDropped"] = true, true, true
	checkAllFired(t, p.rules, p.seen)
}

// fullNode is a cluster of one node, without room for events or backups, with an API
// certificate that ends soon, and with an egress proxy that is down.
type fullNode struct {
	address string
	client  *http.Client
}

func startFull(t *testing.T) *fullNode {
	t.Helper()
	dir, base := t.TempDir(), freeBase(t, 1)
	f := &fullNode{address: fmt.Sprintf("127.0.0.1:%d", base)}
	ca := dispatchtest.NewCA(t)
	writeKeyPair(t, filepath.Join(dir, "api"), ca.Server(t, "127.0.0.1"))
	f.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool}}}
	n := start(t, dir, []string{"BELFRY_ADMIN_KEY=" + alertsKey}, "serve", "--node-id", "n1", "--data-dir", "n1", "--api-addr", f.address,
		"--peer-addr", fmt.Sprintf("127.0.0.1:%d", base+100), "--bootstrap", "--dev", "--min-free-disk", "1TiB", "--api-tls-cert", "api.pem", "--api-tls-key", "api.key",
		"--egress-proxy", "http://"+dispatchtest.ReserveAddress(t), "--backup-to", "backups", "--master-key-file", masterKeys(t))
	n.waitFor(t, "is serving")
	return f
}

func (f *fullNode) refuse(t *testing.T) {
	t.Helper()
	postEvent(t, f.client, "https://"+f.address, `{"channel":"SMS","event":"DELIVERY","payload":{}}`, http.StatusServiceUnavailable)
}

func postEvent(t *testing.T, c *http.Client, base, body string, want int) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, base+"/events/1/events", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "App "+alertsKey)
	req.Header.Set("Content-Type", "application/json")
	resp, err := c.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != want {
		t.Fatalf("%s: got %d, want %d", body, resp.StatusCode, want)
	}
}

// monitor is a running Prometheus.
type monitor struct {
	url   string
	rules string          // the text of the rules, as deployed
	seen  map[string]bool // alerts that fired
}

func startPrometheus(t *testing.T, program, dir string, nodes []*process.Node, full *fullNode) *monitor {
	t.Helper()
	rules, err := os.ReadFile("../../deploy/prometheus/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	m := &monitor{rules: string(rules), seen: map[string]bool{}}
	// The test does not wait for minutes and hours.
	quick := regexp.MustCompile(`for: \w+`).ReplaceAllString(m.rules, "for: 0s")
	quick = strings.NewReplacer("[5m]", "[15s]", "> 3600", "> 2", "> 600", "> 2").Replace(quick)
	var targets []string
	for _, n := range nodes {
		targets = append(targets, strings.TrimPrefix(n.DirectURL(), "http://"))
	}
	address := fmt.Sprintf("127.0.0.1:%d", freeBase(t, 1))
	m.url = "http://" + address
	for name, text := range map[string]string{
		"alerts.yaml": quick,
		"prometheus.yaml": fmt.Sprintf(`
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: belfry
    tls_config: {insecure_skip_verify: true}
    static_configs:
      - {targets: [%s], labels: {cluster: shop}}
      - {targets: ["%s"], labels: {cluster: full, __scheme__: https}}
`, strings.Join(targets, ", "), full.address),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command(program, "--config.file=prometheus.yaml", "--storage.tsdb.path=tsdb", "--web.listen-address="+address)
	cmd.Dir = dir
	begin(t, cmd).waitFor(t, "Server is ready to receive web requests")
	return m
}

// ask queries the API of Prometheus.
func (m *monitor) ask(t *testing.T, path string, into any) {
	t.Helper()
	code, text := get(t, m.url+"/api/v1/"+path, "")
	answer := struct{ Data any }{into}
	if err := json.Unmarshal([]byte(text), &answer); err != nil || code != http.StatusOK {
		t.Fatalf("%s: %d %s %v", path, code, text, err)
	}
}

// waitForAlerts returns when all of them have fired, and does what causes them
// every second.
func (m *monitor) waitForAlerts(t *testing.T, want map[string]bool, cause func()) {
	t.Helper()
	want = maps.Clone(want)
	for deadline := time.Now().Add(time.Minute); len(want) > 0; time.Sleep(time.Second) { // Prometheus tells nobody: it has to be asked
		if time.Now().After(deadline) {
			t.Fatalf("no alert for %v", slices.Sorted(maps.Keys(want)))
		}
		if cause != nil {
			cause()
		}
		var got struct {
			Alerts []struct {
				State               string
				Labels, Annotations map[string]string
			}
		}
		m.ask(t, "alerts", &got)
		for _, a := range got.Alerts {
			name, summary := a.Labels["alertname"], a.Annotations["summary"]
			if a.State != "firing" {
				continue
			}
			delete(want, name)
			if !m.seen[name] {
				t.Logf("%s: %s", name, summary)
				m.seen[name] = true
			}
			if summary == "" || strings.Contains(summary, "error expanding template") || strings.Contains(summary, "<no value>") {
				t.Errorf("%s has the summary %q", name, summary)
			}
		}
	}
}

// checkDashboard asks for everything that the panels show.
func (m *monitor) checkDashboard(t *testing.T) {
	t.Helper()
	text, err := os.ReadFile("../../deploy/grafana/belfry.json")
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatal(err)
	}
	fill := strings.NewReplacer("$job", "belfry", "$__rate_interval", "15s")
	asked := 0
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			var got struct{ Result []any }
			m.ask(t, "query?query="+url.QueryEscape(fill.Replace(target.Expr)), &got)
			if len(got.Result) == 0 {
				t.Errorf("the panel %q shows nothing: %s", p.Title, target.Expr)
			}
			asked++
		}
	}
	if asked < len(board.Panels) {
		t.Errorf("%d panels have %d queries", len(board.Panels), asked)
	}
}

// checkAllFired fails for each of the rules that was not seen to fire.
func checkAllFired(t *testing.T, rules string, seen map[string]bool) {
	t.Helper()
	names := regexp.MustCompile(`(?m)- alert: (\w+)$`).FindAllStringSubmatch(rules, -1)
	for _, n := range names {
		if !seen[n[1]] {
			t.Errorf("%s never fired", n[1])
		}
	}
	if len(names) == 0 {
		t.Error("found no alerts")
	}
}

// TestInterop_alertRules has promtool try the rules on series that no machine of
// a test can have.
func TestInterop_alertRules(t *testing.T) {
	t.Parallel()
	program, err := exec.Command("../../.ci/interop", "prometheus").Output()
	if err != nil {
		t.Skipf("Prometheus cannot be had: %v", err)
	}
	rules, err := filepath.Abs("../../deploy/prometheus/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "test.yaml")
	text := fmt.Sprintf(`
rule_files: [%q]
tests:
  - interval: 1m
    input_series:
      - {series: 'belfry_cluster_clock_ahead_seconds{instance="n1"}', values: '-9x10'}
      - {series: 'belfry_cluster_clock_ahead_seconds{instance="n2"}', values: '0.2x10'}
      - {series: 'belfry_limit_reached{instance="n1",limit="slots"}', values: '1 1 1 0 1x20'}
      - {series: 'belfry_limit_reached{instance="n2",limit="slots"}', values: '0 0 0 1 0x20'}
      - {series: 'belfry_limit_reached{instance="n2",limit="connections"}', values: '1x20'}
      - {series: 'belfry_history_uncopied_bytes{instance="n1"}', values: '2048x20'}
      - {series: 'belfry_history_uncopied_bytes{instance="n2"}', values: '2048x5 0x15'}
      - {series: 'belfry_archive_missed_records_total{instance="n1"}', values: '0x80 7x40'}
      - {series: 'belfry_archive_missed_records_total{instance="n2"}', values: '7x120'}
      - {series: 'belfry_archive_missed_records_total{instance="n3"}', values: '_x80 7x40'}
      - {series: 'process_start_time_seconds{instance="n2"}', values: '0x120'}
      - {series: 'process_start_time_seconds{instance="n3"}', values: '_x80 4800x40'}
      - {series: 'belfry_publish_events_total{instance="n1",outcome="rejected"}', values: '0+6x20'}
      - {series: 'belfry_publish_events_total{instance="n2",outcome="refused"}', values: '0+6x20'}
      - {series: 'belfry_publish_events_total{instance="n2",outcome="rejected"}', values: '9x20'}
      - {series: 'belfry_publish_events_total{instance="n3",outcome="conflict"}', values: '0+120x20'}
      - {series: 'belfry_backup_interval_seconds{cluster="stopped",instance="n1"}', values: '1800x70 stale _x3 1800x46'}
      - {series: 'belfry_backup_last_success_timestamp_seconds{cluster="stopped",instance="n1"}', values: '60x70 stale _x3 60x46'}
      - {series: 'belfry_backup_interval_seconds{cluster="often",instance="n4"}', values: '10x120'}
      - {series: 'belfry_backup_last_success_timestamp_seconds{cluster="often",instance="n4"}', values: '-15+60x120'}
      - {series: 'belfry_backup_interval_seconds{cluster="good",instance="n2"}', values: '1800x120'}
      - {series: 'belfry_backup_last_success_timestamp_seconds{cluster="good",instance="n2"}', values: '0x31 1800x29 3600x29 5400x29'}
      - {series: 'belfry_backup_last_success_timestamp_seconds{cluster="good",instance="n3"}', values: '0x120'}
      - {series: 'belfry_setting_differs{instance="n1",setting="egress-allow"}', values: '1x20'}
      - {series: 'belfry_setting_differs{instance="n2",setting="egress-allow"}', values: '1x20'}
      - {series: 'belfry_setting_differs{instance="n1",setting="lease-ttl"}', values: '0x5 1x15'}
    alert_rule_test:
      - eval_time: 16m
        alertname: BelfrySettingsDiffer
        exp_alerts:
          - exp_labels: {severity: warning, setting: egress-allow}
            exp_annotations: {summary: "the nodes have different values of --egress-allow: see belfry cluster nodes", runbook: "docs/operations/alerts.md#belfrysettingsdiffer"}
      - {eval_time: 91m, alertname: BelfryBackupTooOld, exp_alerts: []}
      - eval_time: 120m
        alertname: BelfryBackupTooOld
        exp_alerts:
          - exp_labels: {severity: warning, cluster: stopped}
            exp_annotations: {summary: "the last good backup is 1h 59m 0s old", runbook: "docs/operations/alerts.md#belfrybackuptooold"}
      - eval_time: 10m
        alertname: BelfryEventsRefused
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: "n1 rejects 100m events a second: see belfry health --all-accounts", runbook: "docs/operations/alerts.md#belfryeventsrefused"}
          - exp_labels: {severity: warning, instance: n3}
            exp_annotations: {summary: "n3 rejects 2 events a second: see belfry health --all-accounts", runbook: "docs/operations/alerts.md#belfryeventsrefused"}
          - exp_labels: {severity: critical, instance: n3}
            exp_annotations: {summary: "n3 does not accept 2 events or requests a second: see belfry health --all-accounts", runbook: "docs/operations/alerts.md#belfryeventsrefused"}
      - eval_time: 16m
        alertname: BelfryHistoryNotCopied
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: "n1 has 2kiB of history that no other node has", runbook: "docs/operations/alerts.md#belfryhistorynotcopied"}
      - eval_time: 90m
        alertname: BelfryArchiveIncomplete
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: "n1 has removed history before it was archived", runbook: "docs/operations/alerts.md#belfryarchiveincomplete"}
          - exp_labels: {severity: warning, instance: n3}
            exp_annotations: {summary: "n3 has removed history before it was archived", runbook: "docs/operations/alerts.md#belfryarchiveincomplete"}
      - eval_time: 5m
        alertname: BelfryLimitReached
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1, limit: slots}
            exp_annotations: {summary: "n1 is held back by its limit: slots", runbook: "docs/operations/alerts.md#belfrylimitreached"}
      - eval_time: 16m
        alertname: BelfryConnectionsClosedEarly
        exp_alerts:
          - exp_labels: {severity: info, instance: n2, limit: connections}
            exp_annotations: {summary: "n2 has more webhook hosts than it can keep connections to", runbook: "docs/operations/alerts.md#belfryconnectionsclosedearly"}
      - eval_time: 5m
        alertname: BelfryClockOff
        exp_alerts:
          - exp_labels: {severity: warning, instance: n1}
            exp_annotations: {summary: "the clock of n1 is off by 9s", runbook: "docs/operations/alerts.md#belfryclockoff"}
  - interval: 1m
    input_series:
      - {series: 'up{job="belfry",cluster="down",instance="n1"}', values: '1x5 0x15'}
      - {series: 'up{job="belfry",cluster="gone",instance="n2"}', values: '1x5 stale'}
      - {series: 'up{job="belfry",cluster="partly",instance="n3"}', values: '1x5 0x15'}
      - {series: 'up{job="belfry",cluster="partly",instance="n4"}', values: '1x20'}
      - {series: 'process_open_fds{job="belfry",instance="n3"}', values: '900x5 901x15'}
      - {series: 'process_max_fds{job="belfry",instance="n3"}', values: '1000x20'}
      - {series: 'belfry_file_descriptors_exhausted{job="belfry",instance="n4"}', values: '0x5 1 stale'}
      - {series: 'belfry_log_lines_dropped_total{instance="n3"}', values: '7x20'}
      - {series: 'belfry_log_lines_dropped_total{instance="n4"}', values: '0x5 7x15'}
    alert_rule_test:
      - eval_time: 8m
        alertname: BelfryLogLinesDropped
        exp_alerts:
          - exp_labels: {severity: warning, instance: n4}
            exp_annotations: {summary: "n4 drops log lines, because its standard error is not read", runbook: "docs/operations/alerts.md#belfryloglinesdropped"}
      - {eval_time: 5m, alertname: BelfryClusterDown, exp_alerts: []}
      - eval_time: 8m
        alertname: BelfryClusterDown
        exp_alerts:
          - exp_labels: {severity: critical, cluster: down}
            exp_annotations: &down {summary: "no node answers: nothing is accepted or delivered", runbook: "docs/operations/alerts.md#belfryclusterdown"}
          - {exp_labels: {severity: critical, cluster: gone}, exp_annotations: *down}
      - eval_time: 2h
        alertname: BelfryClusterDown
        exp_alerts: [{exp_labels: {severity: critical}, exp_annotations: *down}]
      - {eval_time: 5m, alertname: BelfryFileDescriptorsLow, exp_alerts: []}
      - eval_time: 8m
        alertname: BelfryFileDescriptorsLow
        exp_alerts:
          - exp_labels: {severity: warning, job: belfry, instance: n3}
            exp_annotations: {summary: "n3 is running out of file descriptors, without which its deliveries wait", runbook: "docs/operations/alerts.md#belfryfiledescriptorslow"}
          - exp_labels: {severity: warning, job: belfry, instance: n4}
            exp_annotations: {summary: "n4 is running out of file descriptors, without which its deliveries wait", runbook: "docs/operations/alerts.md#belfryfiledescriptorslow"}
`, rules)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	promtool := filepath.Join(filepath.Dir(strings.TrimSpace(string(program))), "promtool")
	command(t, exec.Command(promtool, "test", "rules", file))
}

// writeKeyPair writes a certificate and its key to path.pem and path.key.
func writeKeyPair(t *testing.T, path string, pair tls.Certificate) {
	t.Helper()
	private, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	var chain []byte
	for _, der := range pair.Certificate {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	for name, text := range map[string][]byte{".pem": chain, ".key": pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})} {
		if err := os.WriteFile(path+name, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
