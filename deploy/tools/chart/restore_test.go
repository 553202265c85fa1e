package chart

import (
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
)

// The steps of the manual: a cluster loses its volumes, and its scheduled backup becomes three pods.
func TestChart_restore(t *testing.T) {
	t.Parallel()
	const folder, object = "/var/lib/belfry/backups", "/subscriptions/1/security/s"
	config := map[string]any{"shutdownDelay": "0s"}
	first, k := render(t, map[string]any{"replicas": 1, "config": config}), newKubelet(t)
	add := func(values map[string]any, ordinal int) *pod {
		values["config"] = config
		got := render(t, values)
		got.secrets = first.secrets // they outlive the release
		return k.add(podOf(got.set, ordinal), got)
	}
	answers := func(p *pod, method, path, body string, want int) {
		t.Helper()
		until(t, p.Name+" answers "+path, func() bool {
			p.keepRunning()
			status, _ := p.call(method, path, body)
			return status == want
		})
	}
	p := add(map[string]any{"replicas": 1}, 0)
	p.skipUnlessRunnable(t)
	answers(p, http.MethodPost, "/subscriptions/1/security", `{"authId":"s","type":"BASIC","credentials":{"username":"kept","password":"p"}}`, http.StatusCreated)
	p.stop(syscall.SIGKILL)
	p = add(map[string]any{"replicas": 1, "backup": map[string]any{"to": folder}}, 0)
	p.keepRunning()
	until(t, "a backup", func() bool {
		found, _ := fs.Glob(os.DirFS(p.root+folder), "*.backup")
		return len(found) > 0
	})
	p.stop(syscall.SIGKILL)
	must(t, os.RemoveAll(filepath.Join(p.root, "var/lib/belfry/node")))

	p = add(map[string]any{"replicas": 1, "restoreFrom": folder}, 0)
	answers(p, http.MethodGet, object, "", http.StatusOK)
	add(map[string]any{}, 1).keepRunning()
	add(map[string]any{}, 2).keepRunning()
	until(t, "three voters", func() bool { return p.voters() == 3 })
	for _, p := range k.pods {
		answers(p, http.MethodGet, object, "", http.StatusOK)
	}
}

// Several restored nodes would be as many clusters.
func TestChart_restoreOneNode(t *testing.T) {
	t.Parallel()
	chart, err := loader.Load(dir)
	must(t, err)
	all, err := chartutil.ToRenderValues(chart, map[string]any{"restoreFrom": "s3://backups"}, chartutil.ReleaseOptions{Name: "shop"}, nil)
	must(t, err)
	if _, err := engine.Render(chart, all); err == nil || !strings.Contains(err.Error(), "needs replicas=1") {
		t.Error(err)
	}
}

func TestChart_restoreDrill(t *testing.T) {
	t.Parallel()
	chart, err := loader.Load(dir)
	must(t, err)
	for _, drill := range []bool{false, true} {
		all, err := chartutil.ToRenderValues(chart, map[string]any{"replicas": 1, "restoreFrom": "s3://backups", "restoreDrill": drill}, chartutil.ReleaseOptions{Name: "shop"}, nil)
		must(t, err)
		files, err := engine.Render(chart, all)
		must(t, err)
		if set := files[chart.Name()+"/templates/statefulset.yaml"]; strings.Contains(set, "- restore\n            - --drill\n") != drill {
			t.Errorf("restoreDrill is %t:\n%s", drill, set)
		}
	}
}
