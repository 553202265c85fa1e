package console

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"example.com/belfry/api/console/internal/web"
)

// PortalPrefix is the path below which customers open the portal. Each portal link has its pages
// below PortalPrefix/{link} and cookies for that path, so one browser can hold the sessions of
// several links and of an operator.
const PortalPrefix = web.PortalPrefix

// MaxLogo is the largest size of a logo, in bytes.
const MaxLogo = 256 << 10

// Portal is the appearance of the customer portal. The zero value is a neutral portal that no page
// can frame.
type Portal struct {
	// Name is the platform's name.
	Name string
	// Color is the colour of links and buttons, as #rrggbb.
	Color string
	// Logo is shown beside the name.
	Logo Logo
	// FrameOrigins are the origins that may show the portal in an iframe.
	FrameOrigins []string
}

// Logo is the platform's logo, from [ReadLogo]. The zero value is no logo.
type Logo struct {
	contentType string
	data        []byte
}

// ReadLogo reads an SVG, PNG, JPEG, GIF or WebP image of at most MaxLogo bytes.
func ReadLogo(r io.Reader) (Logo, error) {
	b, err := io.ReadAll(io.LimitReader(r, MaxLogo+1))
	switch kind := http.DetectContentType(b); {
	case err != nil:
		return Logo{}, err
	case len(b) > MaxLogo:
		return Logo{}, fmt.Errorf("the image is larger than %d KiB: use a smaller one", MaxLogo>>10)
	case strings.HasPrefix(kind, "image/"):
		return Logo{kind, b}, nil
	case bytes.Contains(b, []byte("<svg")):
		return Logo{"image/svg+xml", b}, nil
	}
	return Logo{}, errors.New("it is not an SVG, PNG, JPEG, GIF or WebP image")
}
