package client

import (
	"context"
	"net/http"
	"slices"
	"strings"
)

type (
	ignoredKey  struct{}
	removedKey  struct{}
	warningsKey struct{}
)

// KeepIgnored gives a context for creating or changing a subscription, a profile or a
// security setting: names of members and events that the node does not know, and has
// ignored, are written to names.
func KeepIgnored(ctx context.Context, names *[]string) context.Context {
	return context.WithValue(ctx, ignoredKey{}, names)
}

// KeepRemoved gives a context for replacing a subscription or applying a configuration: if
// that has removed a filter, "filter" is written to names.
func KeepRemoved(ctx context.Context, names *[]string) context.Context {
	return context.WithValue(ctx, removedKey{}, names)
}

// KeepWarnings gives a context for a change: what the node warns of, such as a certificate
// that has expired, is written to texts.
func KeepWarnings(ctx context.Context, texts *[]string) context.Context {
	return context.WithValue(ctx, warningsKey{}, texts)
}

func keepIgnored(ctx context.Context, resp *http.Response) {
	if texts, ok := ctx.Value(warningsKey{}).(*[]string); ok {
		*texts = slices.Clone(resp.Header.Values("Belfry-Warning"))
	}
	keepNames(ctx, ignoredKey{}, resp, "Belfry-Ignored-Members", "Belfry-Ignored-Events")
	keepNames(ctx, removedKey{}, resp, "Belfry-Removed-Members")
}

func keepNames(ctx context.Context, key any, resp *http.Response, headers ...string) {
	names, ok := ctx.Value(key).(*[]string)
	if !ok {
		return
	}
	*names = nil
	for _, header := range headers {
		for name := range strings.SplitSeq(resp.Header.Get(header), ",") {
			if name = strings.TrimSpace(name); name != "" {
				*names = append(*names, name)
			}
		}
	}
}
