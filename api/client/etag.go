package client

import (
	"context"
	"net/http"
	"strings"
)

type (
	etagKey    struct{}
	ifMatchKey struct{}
)

// KeepETag gives a context for reading one object: its ETag is written to tag.
func KeepETag(ctx context.Context, tag *string) context.Context {
	return context.WithValue(ctx, etagKey{}, tag)
}

// IfMatch gives a context for changing or deleting an object that must still be the one
// of the ETag. If somebody has changed it since, the error has the code
// model.CodeChanged, and nothing was done. An empty tag asks for nothing.
func IfMatch(ctx context.Context, tag string) context.Context {
	return context.WithValue(ctx, ifMatchKey{}, tag)
}

func ifMatch(ctx context.Context) string {
	tag, _ := ctx.Value(ifMatchKey{}).(string)
	// A proxy that compresses marks tags as weak, and nodes of earlier versions refuse those.
	return strings.TrimPrefix(tag, "W/")
}

func keepETag(ctx context.Context, resp *http.Response) {
	if tag, ok := ctx.Value(etagKey{}).(*string); ok {
		*tag = resp.Header.Get("ETag")
	}
}
