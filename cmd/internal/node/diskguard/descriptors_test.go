package diskguard

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
)

func TestDescriptors(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	var used int
	var fails error
	reg := prometheus.NewRegistry()
	d := NewDescriptors(0, hclog.New(&hclog.LoggerOptions{Output: &log}), reg)
	d.count = func() (int, int, error) { return used, 1000, fails }
	for _, step := range []struct {
		used   int
		err    error
		warns  bool
		logged string
	}{
		{used: 1000 - fewDescriptors - 1},
		{used: 1000 - fewDescriptors, warns: true, logged: "cannot open connections"},
		{err: syscall.EMFILE, warns: true},
		{err: errors.New("no such directory"), warns: true},
		{used: 10, logged: "again"},
		{err: syscall.ENFILE, warns: true, logged: "cannot open connections"},
	} {
		log.Reset()
		used, fails = step.used, step.err
		d.refresh()
		if err := d.Check(); (err != nil) != step.warns || err != nil && !strings.Contains(err.Error(), "1000") {
			t.Errorf("with %d open, %v: state %v", step.used, step.err, err)
		}
		if got := testutil.ToFloat64(reg); (got == 1) != step.warns {
			t.Errorf("with %d open, %v: the metric is %v", step.used, step.err, got)
		}
		if got := log.String(); (step.logged == "") != (got == "") || !strings.Contains(got, step.logged) {
			t.Errorf("with %d open, %v: logged %q", step.used, step.err, got)
		}
	}
}

func TestCountDescriptors(t *testing.T) {
	t.Parallel()
	if used, limit, err := countDescriptors(); err != nil || used < 3 || limit <= used {
		t.Errorf("got %d of %d, %v", used, limit, err)
	}
}
