package dispatch

import (
	"example.com/belfry/dispatch/internal/reuse"
	"example.com/belfry/dispatch/webhook"
)

// room is the memory in which a request is put together.
type room struct {
	call    webhook.Request
	headers map[string]string
	body    []byte
}

// emptied returns it for another request.
func (r *room) emptied() room {
	clear(r.headers)
	return room{headers: r.headers, body: reuse.Emptied(r.body)}
}
