package dispatch

import (
	"example.com/belfry/dispatch/internal/bufpool"
	"example.com/belfry/dispatch/webhook"
)

// room is the memory in which a request is put together.
type requestBuffer struct {
	call    webhook.Request
	headers map[string]string
	body    []byte
}

// emptied returns it for another request.
func (r *requestBuffer) emptied() requestBuffer {
	clear(r.headers)
	return requestBuffer{headers: r.headers, body: bufpool.Emptied(r.body)}
}
