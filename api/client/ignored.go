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

// KeepIgnored returns a context that makes a call store in *names the fields and event types of its
// request that the node did not know and ignored. Use it when you create or change a subscription,
// a profile or an authentication setting.
func KeepIgnored(ctx context.Context, names *[]string) context.Context {
	return context.WithValue(ctx, ignoredKey{}, names)
}

// KeepRemoved returns a context that makes [Client.ReplaceSubscription] or
// [Client.ApplyConfiguration] store in *names the fields that it removed because the request
// omitted them. The fields that are reported are a subscription's "filter", "keywords" and
// "subscriptionGroupId".
func KeepRemoved(ctx context.Context, names *[]string) context.Context {
	return context.WithValue(ctx, removedKey{}, names)
}

// KeepWarnings returns a context that makes a call store the warnings of its response in *texts,
// for example that an uploaded certificate has expired.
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
