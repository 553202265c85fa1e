// Package chart tests the Helm chart in deploy/kubernetes. It lints and renders the chart with
// Helm, decodes the result with the Kubernetes types, and runs belfry with a pod's command line
// and files. With the build tag kube, Helm also installs the chart in a real control plane.
package chart

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/lint"
	"helm.sh/helm/v3/pkg/lint/support"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

const dir = "../../kubernetes"

// objects are what the chart makes.
type objects struct {
	set      appsv1.StatefulSet
	secrets  map[string]corev1.Secret
	configs  map[string]corev1.ConfigMap
	services int
	budgets  int
}

// render has Helm fill in the templates and decodes what comes out strictly:
// an unknown field is an error.
func render(t *testing.T, values map[string]any) objects {
	t.Helper()
	chart, err := loader.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	all, err := chartutil.ToRenderValues(chart, values, chartutil.ReleaseOptions{Name: "shop", Namespace: "events", IsInstall: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	files, err := engine.Render(chart, all)
	if err != nil {
		t.Fatal(err)
	}
	out := objects{secrets: map[string]corev1.Secret{}, configs: map[string]corev1.ConfigMap{}}
	for name, text := range files {
		if filepath.Ext(name) != ".yaml" {
			continue
		}
		for _, doc := range strings.Split(text, "\n---\n") {
			if strings.TrimSpace(strings.TrimPrefix(doc, "---")) == "" {
				continue
			}
			var kind metav1.TypeMeta
			if err := yaml.Unmarshal([]byte(doc), &kind); err != nil {
				t.Fatalf("%s: %v\n%s", name, err, doc)
			}
			switch kind.Kind {
			case "StatefulSet":
				strict(t, doc, &out.set)
			case "Secret":
				var s corev1.Secret
				strict(t, doc, &s)
				out.secrets[s.Name] = s
			case "ConfigMap":
				var c corev1.ConfigMap
				strict(t, doc, &c)
				out.configs[c.Name] = c
			case "Service":
				strict(t, doc, &corev1.Service{})
				out.services++
			case "PodDisruptionBudget":
				strict(t, doc, &policyv1.PodDisruptionBudget{})
				out.budgets++
			default:
				t.Errorf("%s: unexpected kind %q", name, kind.Kind)
			}
		}
	}
	return out
}

func strict(t *testing.T, doc string, into any) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(doc), into); err != nil {
		t.Errorf("%v\n%s", err, doc)
	}
}

func TestChart_lint(t *testing.T) {
	t.Parallel()
	for _, m := range lint.All(dir, nil, "events", true).Messages {
		if m.Severity > support.InfoSev {
			t.Error(m)
		}
	}
}

func TestChart_ownSecrets(t *testing.T) {
	t.Parallel()
	got := render(t, map[string]any{"existingSecret": "mine", "peerTls": map[string]any{"existingSecret": "peers"}})
	if len(got.secrets) != 0 {
		t.Errorf("made %d secrets although both exist", len(got.secrets))
	}
	for _, v := range got.set.Spec.Template.Spec.Volumes {
		if v.Secret != nil && v.Secret.SecretName != "mine" && v.Secret.SecretName != "peers" {
			t.Errorf("the volume %s mounts the secret %s", v.Name, v.Secret.SecretName)
		}
	}
}

func TestChart_image(t *testing.T) {
	t.Parallel()
	file, err := os.ReadFile("../../../cmd/belfry/VERSION")
	if err != nil {
		t.Fatal(err)
	}
	version := strings.TrimSpace(string(file))
	digest := "sha256:" + strings.Repeat("0a", 32)
	for _, tt := range []struct {
		values       map[string]any
		image, label string
	}{
		{map[string]any{}, "belfry:" + version, version},
		{map[string]any{"repository": "r.example:5000/b", "tag": "v1.2.3"}, "r.example:5000/b:v1.2.3", "v1.2.3"},
		{map[string]any{"tag": 20260131.0}, "belfry:20260131", "20260131"},
		{map[string]any{"tag": int64(7)}, "belfry:7", "7"},
		{map[string]any{"tag": strings.Repeat("a", 62) + "-b"}, "belfry:" + strings.Repeat("a", 62) + "-b", strings.Repeat("a", 62)},
		{map[string]any{"digest": digest}, "belfry@" + digest, version},
		{map[string]any{"tag": "v1", "digest": digest}, "belfry:v1@" + digest, "v1"},
		{map[string]any{"tag": "v1@" + digest}, "belfry:v1@" + digest, "v1"},
		{map[string]any{"tag": digest}, "belfry@" + digest, "sha256_" + strings.Repeat("0a", 28)},
		{map[string]any{"repository": "b@" + digest}, "b@" + digest, version},
	} {
		set := render(t, map[string]any{"image": tt.values}).set
		if image, label := set.Spec.Template.Spec.Containers[0].Image, set.Labels["app.kubernetes.io/version"]; image != tt.image || label != tt.label {
			t.Errorf("%v: image %s with the label %s, want %s with %s", tt.values, image, label, tt.image, tt.label)
		}
	}
}

// One value turns backups on and restarts the pods. A misspelt one is refused.
func TestChart_backup(t *testing.T) {
	t.Parallel()
	off, on := render(t, nil), render(t, map[string]any{"backup": map[string]any{"to": "s3://backups/shop"}})
	if got := off.configs["shop-belfry"].Data["belfry.yaml"]; got != "{}\n" {
		t.Errorf("by default the configuration is %q", got)
	}
	if got := on.configs["shop-belfry"].Data["belfry.yaml"]; got != "backupEvents: true\nbackupInterval: 24h\nbackupKeep: 14\nbackupTo: s3://backups/shop\n" {
		t.Errorf("with backup.to the configuration is %q", got)
	}
	mixed := render(t, map[string]any{"config": map[string]any{"backupTo": "s3://backups/shop"}, "backup": map[string]any{"events": false}})
	if got := mixed.configs["shop-belfry"].Data["belfry.yaml"]; !strings.Contains(got, "backupEvents: false") {
		t.Errorf("with config.backupTo and backup.events the configuration is %q", got)
	}
	if sum := "checksum/config"; off.set.Spec.Template.Annotations[sum] == on.set.Spec.Template.Annotations[sum] {
		t.Error("the pods would not restart")
	}
	for _, wrong := range []any{map[string]any{"destination": "s3://backups"}, "s3://backups"} {
		chart, err := loader.Load(dir)
		must(t, err)
		all, err := chartutil.ToRenderValues(chart, map[string]any{"backup": wrong}, chartutil.ReleaseOptions{Name: "shop"}, nil)
		must(t, err)
		if _, err := engine.Render(chart, all); err == nil || !strings.Contains(err.Error(), "backup.to") {
			t.Errorf("backup: %v: %v", wrong, err)
		}
	}
}

// Tools that do not ask the cluster render new keys each time. Those must not be hooks,
// which are made anew, and must have a type that the stored secret cannot change to.
func TestChart_secretsWithoutCluster(t *testing.T) {
	t.Parallel()
	first, second := render(t, nil).secrets, render(t, nil).secrets
	if len(first) != 2 {
		t.Fatalf("%d secrets", len(first))
	}
	for name, s := range first {
		if s.Immutable != nil || s.Type == second[name].Type || s.Annotations["helm.sh/hook"] != "" {
			t.Errorf("%s: immutable %v, types %s and %s, annotations %v", name, s.Immutable, s.Type, second[name].Type, s.Annotations)
		}
	}
}

// podOf is the pod that the StatefulSet's controller makes.
func podOf(set appsv1.StatefulSet, ordinal int) corev1.Pod {
	p := corev1.Pod{Spec: *set.Spec.Template.Spec.DeepCopy()}
	p.Name, p.Spec.Subdomain = fmt.Sprintf("%s-%d", set.Name, ordinal), set.Spec.ServiceName
	for _, c := range set.Spec.VolumeClaimTemplates {
		p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{Name: c.Name, VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{}}})
	}
	return p
}

// TestChart_configuration gives belfry what a pod would have, and asks whether
// it could start. It needs neither root nor namespaces: the paths lead into the pod's folder.
func TestChart_configuration(t *testing.T) {
	t.Parallel()
	var values map[string]any
	must(t, yaml.Unmarshal([]byte(`
replicas: 5
config: {metrics: key, trustedProxy: [10.0.0.0/8], historyArchive: "s3://history/shop"}
backup: {to: "s3://backups/shop", interval: 6h}
serviceAccountName: archiver
extraEnv: [{name: BELFRY_LOG_LEVEL, value: debug}]
extraEnvFrom: [{secretRef: {name: otel}}]
extraVolumes: [{name: more, configMap: {name: shop-belfry}}]
extraVolumeMounts: [{name: more, mountPath: /etc/more}]
`), &values))
	got := render(t, values)
	if got.services != 2 || got.budgets != 1 || len(got.secrets) != 2 || *got.set.Spec.Replicas != 5 {
		t.Fatalf("got %d services, %d budgets, %d secrets, %v replicas", got.services, got.budgets, len(got.secrets), got.set.Spec.Replicas)
	}
	spec := podOf(got.set, 0)
	if name := spec.Spec.ServiceAccountName; name != "archiver" {
		t.Errorf("the service account is %q", name)
	}
	spec.Spec.SecurityContext.FSGroup = new(int64(os.Getegid()))
	p := newKubelet(t).add(spec, got)
	check := p.command("config", "check")
	if _, err := os.Stat(p.root + "/etc/more/belfry.yaml"); err != nil || !slices.Contains(check.Env, "BELFRY_LOG_LEVEL=debug") || len(p.container().EnvFrom) != 1 {
		t.Errorf("extra values: %v, environment %v from %v", err, check.Env, p.container().EnvFrom)
	}
	check.Path, check.SysProcAttr = p.root+program, nil
	for i, a := range check.Args {
		check.Args[i] = strings.Replace(a, "=/", "="+p.root+"/", 1)
	}
	if out, err := check.CombinedOutput(); err != nil || !bytes.Contains(out, []byte("the configuration is valid")) {
		t.Errorf("%s: %v\n%s", check, err, out)
	}
}

// The pods of the default values start and become one cluster.
func TestChart_podsStart(t *testing.T) {
	t.Parallel()
	got, k := render(t, nil), newKubelet(t)
	for i := range int(*got.set.Spec.Replicas) {
		p := k.add(podOf(got.set, i), got)
		p.skipUnlessRunnable(t)
		p.keepRunning()
	}
	for _, p := range k.pods {
		c := p.container()
		until(t, p.Name+" is one of three voters", func() bool {
			if !p.running() {
				t.Fatalf("%s has ended", p.Name)
			}
			return p.passes(c.StartupProbe) && p.passes(c.LivenessProbe) && p.passes(c.ReadinessProbe) && p.voters() == 3
		})
	}
}
