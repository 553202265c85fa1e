//go:build kube

package chart

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// installed is the folder of the programs.
var installed = sync.OnceValues(func() (string, error) {
	cmd := exec.Command("../../../.ci/kube")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), err
})

// controlPlane is etcd, kube-apiserver and the controller of StatefulSets, on the loopback.
type controlPlane struct {
	tools, dir, url, token string
	client                 *http.Client
}

// freeAddresses holds each port until it has all n, so that they differ.
func freeAddresses(t *testing.T, n int) []string {
	t.Helper()
	if n == 0 {
		return nil
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	return append(freeAddresses(t, n-1), l.Addr().String())
}

func startControlPlane(t *testing.T) *controlPlane {
	t.Helper()
	tools, err := installed()
	must(t, err)
	free := freeAddresses(t, 3)
	etcd, peer, api := "http://"+free[0], "http://"+free[1], free[2]
	c := &controlPlane{tools: tools, dir: t.TempDir(), url: "https://" + api, token: rand.Text()}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	for name, text := range map[string]string{
		"accounts.key": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
		"tokens":       c.token + ",admin,admin,system:masters\n",
		"kubeconfig": fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: %q, certificate-authority: apiserver.crt}}]
users: [{name: test, user: {token: %q}}]
`, c.url, c.token),
	} {
		must(t, os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o600))
	}
	c.start(t, "etcd", "--data-dir=etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer)
	_, port, _ := strings.Cut(api, ":")
	c.start(t, "kube-apiserver", "--etcd-servers="+etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port="+port,
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16", "--cert-dir=.", "--token-auth-file=tokens", "--authorization-mode=RBAC",
		"--service-account-issuer=test", "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
		"--disable-admission-plugins=ServiceAccount", "--watch-cache=false")
	until(t, "kube-apiserver is ready", func() bool {
		roots := x509.NewCertPool()
		if b, err := os.ReadFile(filepath.Join(c.dir, "apiserver.crt")); err != nil || !roots.AppendCertsFromPEM(b) {
			return false
		}
		c.client = &http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
		return c.do(http.MethodGet, "/readyz", "", nil) == nil
	})
	c.start(t, "kube-controller-manager", "--kubeconfig=kubeconfig", "--controllers=statefulset", "--secure-port=0", "--leader-elect=false")
	must(t, c.do(http.MethodPost, "/apis/storage.k8s.io/v1/storageclasses", `{"provisioner":"example.com/none","allowVolumeExpansion":true,
		"metadata":{"name":"growing","annotations":{"storageclass.kubernetes.io/is-default-class":"true"}}}`, nil))
	return c
}

// start runs a server until the test ends, or for an hour if the test is killed.
func (c *controlPlane) start(t *testing.T, name string, args ...string) {
	t.Helper()
	var log bytes.Buffer
	cmd := exec.Command("timeout", append([]string{"--signal=KILL", "1h", filepath.Join(c.tools, "server/bin", name)}, args...)...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = c.dir, []string{}, &log, &log, &syscall.SysProcAttr{Setpgid: true}
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait() // it was killed
		if t.Failed() {
			t.Logf("%s:\n%s", name, log.Bytes()[max(0, log.Len()-1<<10):])
		}
	})
}

// do makes a request and decodes the answer, unless into is nil.
func (c *controlPlane) do(method, path, body string, into any) error {
	req, err := http.NewRequest(method, c.url+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+c.token)
	req.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	resp, err := c.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	switch {
	case err == nil && resp.StatusCode/100 != 2:
		return fmt.Errorf("%s %s: %s", method, path, b)
	case err == nil && into != nil:
		return json.Unmarshal(b, into)
	}
	return err
}

// site is a namespace with one release, called belfry, and the kubelet of its pods.
type site struct {
	*controlPlane
	*kubelet
	namespace, helmDir, home string
}

func (c *controlPlane) site(t *testing.T, helm, namespace string) *site {
	t.Helper()
	s := &site{controlPlane: c, kubelet: newKubelet(t), namespace: helm + "-" + namespace, helmDir: filepath.Join(c.tools, helm, "bin"), home: t.TempDir()}
	must(t, c.do(http.MethodPost, "/api/v1/namespaces", fmt.Sprintf(`{"metadata":{"name":%q,"labels":{"pod-security.kubernetes.io/enforce":"restricted"}}}`, s.namespace), nil))
	config, err := os.ReadFile(filepath.Join(c.dir, "kubeconfig"))
	must(t, err)
	own := strings.NewReplacer("user: test}", "user: test, namespace: "+s.namespace+"}", "apiserver.crt", filepath.Join(c.dir, "apiserver.crt"))
	must(t, os.WriteFile(filepath.Join(s.home, "kubeconfig"), []byte(own.Replace(string(config))), 0o600))
	return s
}

// try runs a script with helm, kubectl and belfry. $CHART is the chart.
func (s *site) try(script string) (string, error) {
	here, err := os.Getwd()
	must(s.t, err)
	cmd := exec.CommandContext(s.t.Context(), "sh", "-ec", script)
	cmd.Dir = s.home
	cmd.Env = []string{
		"PATH=" + strings.Join([]string{s.helmDir, filepath.Join(s.tools, "server/bin"), built, os.Getenv("PATH")}, ":"),
		"HOME=" + s.home, "KUBECONFIG=" + filepath.Join(s.home, "kubeconfig"),
		"CHART=" + filepath.Join(here, dir),
	}
	if p := s.pods["belfry-0"]; p != nil {
		cmd.Env = append(cmd.Env, "BELFRY_URL=http://"+p.ip+":8600", "BELFRY_API_KEY="+string(p.mounted["keys"]["admin.key"]))
	}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (s *site) run(script string) string {
	s.t.Helper()
	out, err := s.try(script)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return out
}

func (s *site) refused(script, why string) {
	s.t.Helper()
	if out, err := s.try(script); err == nil || !strings.Contains(out, why) {
		s.t.Fatalf("%s: %v, want a failure with %q\n%s", script, err, why, out)
	}
}

func (s *site) path(kind string) string { return "/api/v1/namespaces/" + s.namespace + "/" + kind }

func list[T any](s *site, kind string) []T {
	var all struct{ Items []T }
	must(s.t, s.do(http.MethodGet, s.path(kind), "", &all))
	return all.Items
}

// stored reads the secrets and config maps.
func (s *site) stored() objects {
	o := objects{secrets: map[string]corev1.Secret{}, configs: map[string]corev1.ConfigMap{}}
	for _, x := range list[corev1.Secret](s, "secrets?labelSelector=owner!%3Dhelm") {
		o.secrets[x.Name] = x
	}
	for _, x := range list[corev1.ConfigMap](s, "configmaps") {
		o.configs[x.Name] = x
	}
	return o
}

// sync does once what kubelet and volume driver do all the time.
func (s *site) sync() {
	for _, c := range list[corev1.PersistentVolumeClaim](s, "persistentvolumeclaims") {
		if c.Status.Phase != corev1.ClaimBound {
			must(s.t, s.do(http.MethodPatch, s.path("persistentvolumeclaims/"+c.Name+"/status"), `{"status":{"phase":"Bound"}}`, nil))
		}
	}
	specs, files := list[corev1.Pod](s, "pods"), s.stored()
	for name, p := range s.pods {
		if !slices.ContainsFunc(specs, func(spec corev1.Pod) bool { return spec.UID == p.UID }) {
			s.remove(name)
		}
	}
	for _, spec := range specs {
		p := s.pods[spec.Name]
		if p == nil {
			p = s.add(spec, files)
			must(s.t, p.canRun())
		}
		p.project(files)
		p.keepRunning()
		ready := corev1.ConditionFalse
		if p.passes(p.container().ReadinessProbe) {
			ready = corev1.ConditionTrue
		}
		if len(spec.Status.Conditions) == 0 || spec.Status.Conditions[0].Status != ready {
			status := fmt.Sprintf(`{"metadata":{"uid":%q},"status":{"phase":"Running","conditions":[{"type":"Ready","status":%q,"lastTransitionTime":"2020-01-01T00:00:00Z"}]}}`, spec.UID, ready)
			_ = s.do(http.MethodPatch, s.path("pods/"+spec.Name+"/status"), status, nil) // the pod may be gone
		}
	}
}

// until keeps the pods running until a condition holds.
func (s *site) until(what string, holds func() bool) {
	s.t.Helper()
	until(s.t, what, func() bool { s.sync(); return holds() })
}

// rolledOut waits until the set has n pods, all of its newest revision and ready.
func (s *site) rolledOut(n int) {
	s.t.Helper()
	s.until(fmt.Sprint(n, " pods are rolled out"), func() bool {
		var set appsv1.StatefulSet
		must(s.t, s.do(http.MethodGet, "/apis/apps/v1/namespaces/"+s.namespace+"/statefulsets/belfry", "", &set))
		st := set.Status
		return st.ObservedGeneration == set.Generation && len(s.pods) == n && int(st.Replicas) == n && int(st.UpdatedReplicas) == n && int(st.ReadyReplicas) == n
	})
}

// settled waits until those pods are the voters of the cluster too.
func (s *site) settled(n int) {
	s.t.Helper()
	s.rolledOut(n)
	s.until(fmt.Sprint(n, " nodes vote"), func() bool { return s.pods["belfry-0"].voters() == n })
}
