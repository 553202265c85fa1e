package dispatch

import (
	"example.com/belfry/dispatch/internal/bufpool"
	"example.com/belfry/dispatch/webhook"
)

// requestBuffer is the reusable memory in which one webhook request is built.
type requestBuffer struct {
	call    webhook.Request
	headers map[string]string
	body    []byte
}

// emptied returns an empty buffer that reuses the header map and the body of r.
func (r *requestBuffer) emptied() requestBuffer {
	clear(r.headers)
	return requestBuffer{headers: r.headers, body: bufpool.Emptied(r.body)}
}
