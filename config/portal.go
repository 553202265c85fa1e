package config

import (
	"regexp"
	"strings"

	"example.com/belfry/fsm/model"
)

// maxPortalName is the length of --portal-name, in characters.
const maxPortalName = 64

var (
	colorPattern = regexp.MustCompile(`^#[0-9A-Fa-f]{6}$`)
	// framePattern is an origin that a Content-Security-Policy can name.
	framePattern = regexp.MustCompile(`^https?://(\*\.)?[a-z0-9-]+(\.[a-z0-9-]+)*(:[0-9]{1,5})?$`)
)

func (v *validator) portal() {
	c := v.c
	if msg := model.CheckText(c.PortalName, 0, maxPortalName); msg != "" {
		v.add("--portal-name", "%s", msg)
	}
	if c.PortalColor != "" && !colorPattern.MatchString(c.PortalColor) {
		v.add("--portal-color", "must be # and six hexadecimal digits, such as #0b5fff, is %q", model.Shorten(c.PortalColor, maxQuoted))
	}
	if c.PortalURL != "" && (!framePattern.MatchString(c.PortalURL) || strings.Contains(c.PortalURL, "*")) {
		v.add("--portal-url", "must be an origin in lower case and without a path, such as https://webhooks.example.com, is %q", model.Shorten(c.PortalURL, maxQuoted))
	}
	for _, o := range c.PortalFrameOrigin {
		if !framePattern.MatchString(o) {
			v.add("--portal-frame-origin", "must be an origin in lower case and without a path, such as https://app.example.com or https://*.example.com, is %q", model.Shorten(o, maxQuoted))
		}
	}
}
