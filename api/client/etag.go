package client

import (
	"context"
	"net/http"
)

type (
	etagKey    struct{}
	ifMatchKey struct{}
)

// KeepETag returns a context that makes a call store the ETag of its response in *tag. Use it to
// read an object, then pass the tag to [IfMatch] to change the object only if nobody else has.
func KeepETag(ctx context.Context, tag *string) context.Context {
	return context.WithValue(ctx, etagKey{}, tag)
}

// IfMatch returns a context that makes an update or deletion conditional on the object still having
// the ETag tag (see [KeepETag]). If the object has changed, the call fails with [model.CodeChanged]
// and has no effect. An empty tag sets no condition.
func IfMatch(ctx context.Context, tag string) context.Context {
	return context.WithValue(ctx, ifMatchKey{}, tag)
}

func ifMatch(ctx context.Context) string {
	tag, _ := ctx.Value(ifMatchKey{}).(string)
	return tag
}

func keepETag(ctx context.Context, resp *http.Response) {
	if tag, ok := ctx.Value(etagKey{}).(*string); ok {
		*tag = resp.Header.Get("ETag")
	}
}
