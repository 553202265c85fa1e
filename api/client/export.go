package client

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"example.com/belfry/dispatch/event"
)

// ExportForm is the file format of an export, as a media type.
type ExportForm string

// The file formats of an export: comma-separated values, or one JSON object per line.
const (
	CSV    ExportForm = "text/csv"
	NDJSON ExportForm = "application/x-ndjson"
)

// ExportEvents streams up to 10,000 events that match f to w, newest first and without payloads. If
// the export is incomplete, its last line says so and has the cursor to continue from; pass an
// empty cursor to start with the newest event. Only ctx limits the duration: the HTTP client's
// timeout does not apply. It requires the scope events:read.
func (c *Client) ExportEvents(ctx context.Context, f event.Filter, form ExportForm, cursor string, w io.Writer) error {
	q, err := queryOf(f)
	if err != nil {
		return err
	}
	return c.export(ctx, eventsPath, Part{Cursor: cursor}.add(q), form, w)
}

// ExportDeadLetters is like [Client.ExportEvents] for the dead letters that match f.
func (c *Client) ExportDeadLetters(ctx context.Context, f event.DeadFilter, form ExportForm, cursor string, w io.Writer) error {
	q, err := queryOf(f)
	if err != nil {
		return err
	}
	return c.export(ctx, deadLettersPath, Part{Cursor: cursor}.add(q), form, w)
}

func (c *Client) export(ctx context.Context, p string, q url.Values, form ExportForm, w io.Writer) error {
	return c.do(ctx, call{method: http.MethodGet, path: p, query: q, accept: string(form), out: w})
}
