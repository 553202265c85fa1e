package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/url"
	"strconv"

	"example.com/belfry/fsm/model"
)

// Read holds the options for reading an object or a page of a list. The zero value reads current
// data and, of a list, the first 20 objects.
type Read struct {
	// Stale reads the node's local copy without asking the leader. This works without a quorum, but
	// may miss recent changes.
	Stale bool
	// Page is the page number, starting at 0.
	Page int
	// Size is the number of objects per page, at most 100. Zero means 20.
	Size int
	// Walk pages by Cursor instead of Page, newest first, so that concurrent changes neither skip
	// nor repeat objects. The function All does this for you.
	Walk bool
	// Cursor is the NextCursor of the previous page of a walk, or empty for the first page.
	Cursor string
	// SortBy sorts the whole list by a key such as model.SortName. A sorted list is paged by Page
	// even if Walk is set. By default the newest object comes first.
	SortBy model.SortKey
	// Descending reverses the order of SortBy.
	Descending bool
}

func (r Read) query() url.Values {
	q := url.Values{}
	if r.Stale {
		q.Set("consistency", "stale")
	}
	if r.SortBy != "" {
		q.Set("sortBy", string(r.SortBy))
		if r.Descending {
			q.Set("direction", "DESC")
		}
	}
	if r.Walk && r.SortBy == "" {
		q.Set("cursor", r.Cursor)
	} else if r.Page > 0 {
		q.Set("page", strconv.Itoa(r.Page))
	}
	if r.Size > 0 {
		q.Set("size", strconv.Itoa(r.Size))
	}
	return q
}

// Page is one page of a list of objects. Use [All] to iterate over all pages.
type Page[T any] struct {
	// Results holds the objects of this page.
	Results []T `json:"results"`
	// Paging holds the page's number, starting at 0, the page size, and the totals of the list.
	Paging struct {
		Page         int `json:"page"`
		Size         int `json:"size"`
		TotalPages   int `json:"totalPages"`
		TotalResults int `json:"totalResults"`
	} `json:"paging"`
	// NextCursor is the Read.Cursor for the next page of a walk. It is empty on the last page.
	NextCursor string `json:"-"`
}

// UnmarshalJSON decodes a list response, taking NextCursor from its paging object.
func (p *Page[T]) UnmarshalJSON(b []byte) error {
	var in struct {
		Results []T `json:"results"`
		Paging  struct {
			Page         int    `json:"page"`
			Size         int    `json:"size"`
			TotalPages   int    `json:"totalPages"`
			TotalResults int    `json:"totalResults"`
			NextCursor   string `json:"nextCursor"`
		} `json:"paging"`
	}
	if err := json.Unmarshal(b, &in); err != nil {
		return err
	}
	p.Results, p.NextCursor = in.Results, in.Paging.NextCursor
	p.Paging.Page, p.Paging.Size, p.Paging.TotalPages, p.Paging.TotalResults = in.Paging.Page, in.Paging.Size, in.Paging.TotalPages, in.Paging.TotalResults
	return nil
}

// All iterates over every object of a list, newest first, calling list for each page. It stops
// after yielding the first error. An object that exists throughout the iteration is yielded exactly
// once, whatever is created, changed or deleted meanwhile.
//
//	for p, err := range client.All(ctx, func(ctx context.Context, r client.Read) (client.Page[client.Profile], error) {
//		return c.Profiles(ctx, client.ProfileFilter{}, r)
//	}) {
//
// A list without cursors, such as a sorted one, is read by page number. Concurrent changes can then
// skip or repeat objects.
func All[T any](ctx context.Context, list func(context.Context, Read) (Page[T], error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		r := Read{Size: model.MaxPageSize, Walk: true}
		for {
			p, err := list(ctx, r)
			if err != nil {
				var zero T
				yield(zero, err)
				return
			}
			for _, it := range p.Results {
				if !yield(it, nil) {
					return
				}
			}
			if p.NextCursor == "" && (r.Cursor != "" || r.Page+1 >= p.Paging.TotalPages) {
				return
			}
			r = Read{Size: r.Size, Page: r.Page + 1, Walk: p.NextCursor != "", Cursor: p.NextCursor}
		}
	}
}

// List returns one page of any list, with each object as raw JSON. The path is that of the list, as
// for [Client.Do], and q holds its filters.
func (c *Client) List(ctx context.Context, path string, q url.Values, r Read) (Page[json.RawMessage], error) {
	return get[Page[json.RawMessage]](ctx, c, path, merge(r.query(), q))
}

// Part selects one page of a list of events or dead letters.
type Part struct {
	// Limit is the maximum number of results, at most 200. Zero means 50.
	Limit int
	// Cursor is the NextCursor of the previous page, or empty for the first page.
	Cursor string
}

func (p Part) add(q url.Values) url.Values {
	if p.Limit > 0 {
		q.Set("limit", strconv.Itoa(p.Limit))
	}
	return set(q, "cursor", p.Cursor)
}
