package web_test

import (
	"path"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"example.com/belfry/api/console/internal/areas"
	"example.com/belfry/api/console/internal/web"
)

// Each page parses, also when many requests ask for it first.
func TestTemplates_each(t *testing.T) {
	t.Parallel()
	pages, err := web.NewPages(areas.All()...)
	if err != nil {
		t.Fatal(err)
	}
	if len(pages.ByFile()) < 40 {
		t.Errorf("there are only %d templates", len(pages.ByFile()))
	}
	var wg sync.WaitGroup
	for file, load := range pages.ByFile() {
		for range 2 {
			wg.Go(func() {
				if set, err := load(); err != nil || set.Lookup(file) == nil {
					t.Errorf("%s: %v", file, err)
				}
			})
		}
	}
	wg.Wait()
}

func TestNewPages_sameFileName(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"templates/signin.html", "templates/parts/fields.html"} {
		_, err := web.NewPages(web.BaseArea(), web.Area{Templates: fstest.MapFS{name: {}}})
		if err == nil || !strings.Contains(err.Error(), path.Base(name)) {
			t.Errorf("%s in two areas: %v", name, err)
		}
	}
}
