//go:build kube

package chart

import (
	"bytes"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// Helm 3 and Helm 4 take a release through its life, in a real control plane and with real nodes.
// One story runs at a time, for each has a cluster.
func TestKube(t *testing.T) {
	c := startControlPlane(t)
	for _, helm := range []string{"helm3", "helm4"} {
		for name, story := range map[string]func(*site){"keys": keys, "scale": scale, "volume": volume, "immutable": immutable, "rendered": rendered, "restored": restored} {
			t.Run(helm+"/"+name, func(t *testing.T) { story(c.site(t, helm, name)) })
		}
	}
}

const (
	install = "helm install belfry $CHART --set config.shutdownDelay=0s "
	upgrade = "helm upgrade belfry $CHART --reuse-values "
)

// storeSecret gives the cluster something that only its master key opens.
func (s *site) storeSecret() {
	s.t.Helper()
	if status, answer := s.pods["belfry-0"].call(http.MethodPost, "/subscriptions/1/security", `{"authId":"s","type":"BASIC","credentials":{"username":"kept","password":"p"}}`); status != http.StatusCreated {
		s.t.Fatalf("store a secret: %d %s", status, answer)
	}
}

// wantData checks that every pod has what storeSecret stored, and mounts these keys.
func (s *site) wantData(keys map[string][]byte) {
	s.t.Helper()
	for _, p := range s.pods {
		if status, answer := p.call(http.MethodGet, "/subscriptions/1/security/s", ""); status != http.StatusOK {
			s.t.Errorf("%s: %d %s", p.Name, status, answer)
		}
		if !maps.EqualFunc(p.mounted["keys"], keys, bytes.Equal) {
			s.t.Errorf("%s has other keys", p.Name)
		}
	}
}

// follow runs the command that Helm has printed.
func (s *site) follow(notes, verb string) {
	s.t.Helper()
	line := regexp.MustCompile(`kubectl --namespace \S+ ` + verb + ` .*`).FindString(notes)
	if line == "" {
		s.t.Fatalf("no kubectl %s in\n%s", verb, notes)
	}
	s.run(line)
}

// rotate changes to a new master key with the commands of the manual, and deletes the old one.
func (s *site) rotate(secret string) map[string][]byte {
	s.t.Helper()
	manual, err := os.ReadFile("../../../docs/operations/kubernetes.md")
	must(s.t, err)
	block := regexp.MustCompile("(?s)```sh\n(umask 077\n.*?\n([^\n]*kubectl patch[^\n]*)\n)```").FindStringSubmatch(strings.ReplaceAll(string(manual), "belfry-keys", secret))
	if block == nil {
		s.t.Fatal("the manual has no commands for the rotation")
	}
	s.run(block[1])
	s.until("all nodes have the new key", func() bool { _, err := s.try("belfry cluster master-keys rotate"); return err == nil })
	s.until("the old key is not needed", func() bool { return strings.Contains(s.run("belfry cluster master-keys status"), "not needed") })
	s.run("sed -i '/^1 /d' master.keys\n" + block[2])
	keys := s.stored().secrets[secret].Data
	if ring := string(keys["master.keys"]); strings.Contains(ring, "\n1 ") || !strings.Contains(ring, "\n2 ") {
		s.t.Fatal("the secret does not have the new key alone")
	}
	return keys
}

// Keys are rotated while the nodes run, and outlast upgrade, rollback and uninstallation.
func keys(s *site) {
	s.run(install)
	s.settled(3)
	s.storeSecret()
	s.run(upgrade + "--set image.tag=v2,image.digest=sha256:" + strings.Repeat("0a", 32) + " --set-json 'extraEnv=[{\"name\":\"TZ\",\"value\":\"UTC\"}]'")
	s.settled(3)
	keys := s.rotate("belfry-keys")
	s.run("helm rollback belfry 1")
	s.settled(3)
	s.wantData(keys)
	s.run("helm uninstall belfry; kubectl delete pod --all") // no garbage collector runs here
	s.sync()
	s.run(install)
	s.settled(3)
	s.wantData(keys)
	s.run("kubectl delete secret belfry-keys")
	s.refused(upgrade, "the secret belfry-keys is missing")
}

// Removed nodes stay out until their pods are made again, and then join with their old volumes.
func scale(s *site) {
	s.run(install + "--set replicas=5")
	s.settled(5)
	s.storeSecret()
	remove := func(name string) {
		s.until(name+" is removed", func() bool {
			status, _ := s.pods["belfry-0"].call(http.MethodDelete, "/cluster/1/nodes/"+name, "")
			return status/100 == 2 || status == http.StatusNotFound
		})
	}
	remove("belfry-4")
	s.until("the removed node is started again in vain", func() bool { return s.pods["belfry-4"].starts > 3 })
	s.until("four nodes vote", func() bool { return s.pods["belfry-0"].voters() == 4 })
	s.run(upgrade + "--set replicas=4")
	s.settled(4)
	s.run("kubectl scale statefulset belfry --replicas 3") // this one goes first, and learns of its removal when it is back
	s.rolledOut(3)
	remove("belfry-3")
	s.settled(3)
	s.run("kubectl scale statefulset belfry --replicas 0") // deletes no data
	s.rolledOut(0)
	s.run("kubectl scale statefulset belfry --replicas 5")
	s.settled(5)
	s.wantData(s.stored().secrets["belfry-keys"].Data)
}

// Volumes grow, also that of a later pod, and a rollback leaves them.
func volume(s *site) {
	wantSizes := func(n int, size string) {
		claims := list[corev1.PersistentVolumeClaim](s, "persistentvolumeclaims")
		for _, c := range claims {
			if got := c.Spec.Resources.Requests.Storage().String(); got != size || len(claims) != n {
				s.t.Errorf("%s, one of %d, has %s; want %d with %s", c.Name, len(claims), got, n, size)
			}
		}
	}
	s.run(install + "--set replicas=1")
	s.settled(1)
	s.follow(s.run(upgrade+"--set storage.size=0.5Ti"), "patch")
	wantSizes(1, "512Gi")
	if notes := s.run(upgrade); strings.Contains(notes, " patch ") || strings.Contains(notes, " delete ") {
		s.t.Errorf("nothing is left to do, but:\n%s", notes)
	}
	notes := s.run(upgrade + "--set replicas=3")
	s.settled(3)
	s.follow(notes, "patch")
	s.refused(upgrade+"--set storage.size=20G", "volumes cannot shrink")
	s.run(upgrade + "--set storage.size=30Gi; helm rollback belfry 4")
	s.settled(3)
	wantSizes(3, "512Gi")
}

// Immutable secrets, which the chart of release 0.2 has made, are succeeded by copies whose keys can be rotated.
func immutable(s *site) {
	s.run(install)
	s.settled(3)
	s.storeSecret()
	old := s.stored().secrets
	s.run(`kubectl patch secret belfry-keys belfry-peer-tls --patch '{"immutable":true}'; ` + upgrade)
	s.settled(3)
	s.wantData(old["belfry-keys"].Data)
	if !maps.EqualFunc(s.pods["belfry-0"].mounted["peers"], old["belfry-peer-tls"].Data, bytes.Equal) {
		s.t.Error("the pods have other certificates")
	}
	keys := s.rotate("belfry-keys-2")
	s.run("kubectl delete secret belfry-keys belfry-peer-tls; " + upgrade)
	s.settled(3)
	s.wantData(keys)
}

// What is rendered without the cluster and applied twice does not replace the keys.
func rendered(s *site) {
	const apply = "helm template belfry $CHART --set replicas=0 | kubectl apply --filename - "
	s.run(apply)
	before := s.stored().secrets
	s.refused(apply, "field is immutable")
	s.refused(apply+"--server-side --force-conflicts", "field is immutable")
	after := s.stored().secrets
	if len(before) != 2 || !maps.EqualFunc(before, after, func(a, b corev1.Secret) bool { return maps.EqualFunc(a.Data, b.Data, bytes.Equal) }) {
		s.t.Errorf("%d secrets, or they have changed", len(before))
	}
}

// A scheduled backup is restored with the commands of the manual.
func restored(s *site) {
	const folder = "/var/lib/belfry/backups" // the files of a claim outlive it here
	manual, err := os.ReadFile("../../../docs/operations/kubernetes.md")
	must(s.t, err)
	_, section, _ := strings.Cut(string(manual), "## Restoring in Kubernetes")
	section = strings.NewReplacer("deploy/kubernetes", "$CHART", "s3://BUCKET/PREFIX", folder, "-f values.yaml", "--set config.shutdownDelay=0s", " --wait", "").Replace(section)
	steps := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, 3)

	s.run(install + "--set replicas=1")
	s.settled(1)
	s.storeSecret()
	s.run(upgrade + "--set backup.to=" + folder)
	s.settled(1)
	root := s.pods["belfry-0"].root
	s.until("a backup", func() bool { found, _ := filepath.Glob(root + folder + "/*.backup"); return len(found) > 0 })
	// No controller here collects pods or releases claims.
	s.run(`kubectl patch pvc data-belfry-0 --patch '{"metadata":{"finalizers":null}}'` + "\n" + steps[0][1] + "kubectl delete pod --all")
	if left := list[corev1.PersistentVolumeClaim](s, "persistentvolumeclaims"); len(left) > 0 {
		s.t.Fatalf("%d claims are left", len(left))
	}
	s.sync()
	must(s.t, os.RemoveAll(root+"/var/lib/belfry/node"))
	s.run(steps[1][1])
	s.settled(1)
	s.run(steps[2][1])
	s.settled(3)
	s.wantData(s.stored().secrets["belfry-keys"].Data)
}
