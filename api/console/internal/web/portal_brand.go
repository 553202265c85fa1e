package web

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"
)

const (
	brandSheetPath = PortalPrefix + "/brand.css"
	logoPath       = PortalPrefix + "/brand-logo"

	// minContrast is the contrast ratio that WCAG AA requires for text.
	minContrast = 4.5
)

// brandFile serves a file that comes from the brand settings. Browsers revalidate it on every use.
func brandFile(contentType string, b []byte) http.HandlerFunc {
	tag := fmt.Sprintf(`"%x"`, sha256.Sum256(b))
	return func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Type", contentType)
		h.Set("Cache-Control", "no-cache")
		h.Set("ETag", tag)
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox") // an SVG can have scripts
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(b))
	}
}

// rgb is a colour in sRGB.
type rgb [3]byte

// shades are the colours of a theme in app.css that an accent has to go with.
type shades struct {
	sheet rgb // of cards
	worst rgb // the background that gives text the least contrast
	ink   rgb // black or white: mixing it in raises the contrast
}

var (
	lightShades = shades{sheet: rgb{0xff, 0xff, 0xff}, worst: rgb{0xef, 0xec, 0xe6}}
	darkShades  = shades{sheet: rgb{0x1a, 0x1d, 0x23}, worst: rgb{0x35, 0x2d, 0x20}, ink: rgb{0xff, 0xff, 0xff}}
)

// brandSheet returns a style sheet that replaces the accent of app.css with color. It returns nil if
// color is empty.
func brandSheet(color string) ([]byte, error) {
	if color == "" {
		return nil, nil
	}
	b, err := hex.DecodeString(strings.TrimPrefix(color, "#"))
	if err != nil || len(b) != len(rgb{}) {
		return nil, fmt.Errorf("console: the colour %q is not of the form #rrggbb", color)
	}
	light, lightWash := lightShades.accent(rgb(b))
	dark, darkWash := darkShades.accent(rgb(b))
	return fmt.Appendf(nil, ":root { --brand: %s; --accent: light-dark(%s, %s); --accent-wash: light-dark(%s, %s); --accent-ink: light-dark(#ffffff, #000000); }\n",
		rgb(b), light, dark, lightWash, darkWash), nil
}

// accent darkens or lightens a colour until it can be read as text, and gives a tint of it for backgrounds.
func (s shades) accent(brand rgb) (text, wash rgb) {
	text, wash = brand, s.sheet.mix(brand, 0.1)
	for percent := 1; percent <= 100 && min(text.contrast(s.worst), text.contrast(wash)) < minContrast; percent++ {
		text = brand.mix(s.ink, float64(percent)/100)
	}
	return text, wash
}

func (c rgb) String() string { return "#" + hex.EncodeToString(c[:]) }

func (c rgb) mix(other rgb, share float64) (mixed rgb) {
	for i := range c {
		mixed[i] = byte(math.Round(float64(c[i])*(1-share) + float64(other[i])*share))
	}
	return mixed
}

// contrast returns the contrast ratio of two colours, as WCAG 2 defines it.
func (c rgb) contrast(other rgb) float64 {
	a, b := c.luminance()+0.05, other.luminance()+0.05
	return max(a, b) / min(a, b)
}

func (c rgb) luminance() float64 {
	linear := func(b byte) float64 {
		x := float64(b) / 255
		if x <= 0.04045 {
			return x / 12.92
		}
		return math.Pow((x+0.055)/1.055, 2.4)
	}
	return 0.2126*linear(c[0]) + 0.7152*linear(c[1]) + 0.0722*linear(c[2])
}
