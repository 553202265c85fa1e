package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
)

var remote = regexp.MustCompile(`https?://[a-z0-9.-]+`)

// The sheet that orders the layers comes before all that fill them.
func TestAssets_order(t *testing.T) {
	t.Parallel()
	a, err := loadAssets()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range a.styles() {
		if name == "app.css" {
			return
		}
		if !strings.HasPrefix(name, "vendor/") {
			t.Errorf("%s comes before app.css", name)
		}
	}
}

// A selector such as "a + b > *" makes Chromium style all later siblings again, with
// everything in them, when one is added before them: all rows of the tail for each new one.
func TestAssets_siblingSelectors(t *testing.T) {
	t.Parallel()
	a, err := loadAssets()
	if err != nil {
		t.Fatal(err)
	}
	costly := regexp.MustCompile(`.*[+~] [^,{()]*\* *[,{]`)
	for _, name := range a.styles() {
		for _, rule := range costly.FindAll(a.files[name].plain, -1) {
			t.Errorf("%s: %s: name the elements, or use :not(:first-child)", name, rule)
		}
	}
}

// Weight: what a browser loads for a page, compressed.
func TestAssets_weight(t *testing.T) {
	t.Parallel()
	const most = 90 << 10
	a, err := loadAssets()
	if err != nil {
		t.Fatal(err)
	}
	sum := 0
	for name, f := range a.files {
		z, err := gzip.NewReader(bytes.NewReader(f.gz))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if b, err := io.ReadAll(z); err != nil || !bytes.Equal(b, f.plain) {
			t.Errorf("%s is not what was compressed: %v", name, err)
		}
		if strings.HasSuffix(name, ".js") || strings.HasSuffix(name, ".css") {
			sum += len(f.gz)
		}
		if strings.HasPrefix(name, "vendor/") {
			continue
		}
		for _, at := range remote.FindAllString(string(f.plain), -1) {
			if at != "http://www.w3.org" {
				t.Errorf("%s names another host: %s", name, at)
			}
		}
	}
	t.Logf("JavaScript and CSS: %d bytes compressed", sum)
	if sum > most {
		t.Errorf("JavaScript and CSS have %d bytes compressed, at most %d", sum, most)
	}
}

// Vendored files are those that README.md names.
func TestVendor_sums(t *testing.T) {
	t.Parallel()
	readme, err := staticFiles.ReadFile("static/vendor/README.md")
	if err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir("static/vendor")
	if err != nil {
		t.Fatal(err)
	}
	paths := []string{"../../browsertest/axe/axe.min.js"}
	for _, f := range files {
		if strings.HasSuffix(f.Name(), ".js") || strings.HasSuffix(f.Name(), ".css") {
			paths = append(paths, "static/vendor/"+f.Name())
		}
	}
	for _, p := range paths {
		b, err := os.ReadFile(p)
		if err != nil {
			t.Fatal(err)
		}
		sum := sha256.Sum256(b)
		if !strings.Contains(string(readme), hex.EncodeToString(sum[:])) {
			t.Errorf("%s has the sum %x, which README.md does not name", p, sum)
		}
	}
}
