package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/url"
	"strconv"

	"example.com/belfry/fsm/model"
)

// Read says how an object or a list is read.
type Read struct {
	// Stale answers from what the node has, without asking the leader.
	Stale bool
	// Page counts from 0; Size 0 is the server's default of 20.
	Page, Size int
	// Walk reads a list from the newest object to the oldest while it changes, from
	// Cursor on: the NextCursor of the page before, empty for the first. Page does
	// not count then. All does this.
	Walk   bool
	Cursor string
	// SortBy sorts the whole list, which is then read by Page even with Walk. Empty:
	// newest first.
	SortBy     model.SortKey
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

// Page is one page of a list.
type Page[T any] struct {
	Results []T `json:"results"`
	Paging  struct {
		Page         int `json:"page"`
		Size         int `json:"size"`
		TotalPages   int `json:"totalPages"`
		TotalResults int `json:"totalResults"`
	} `json:"paging"`
	// NextCursor is where a walk goes on; empty: it ends here.
	NextCursor string `json:"-"`
}

// UnmarshalJSON reads an answer, which has the cursor among the figures.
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

// All runs over a whole list, from the newest object to the oldest, and ends after
// the first error. What exists all the time comes once, whatever is made, changed
// or deleted meanwhile.
//
//	for p, err := range client.All(ctx, func(ctx context.Context, r client.Read) (client.Page[client.Profile], error) {
//		return c.Profiles(ctx, client.ProfileFilter{}, r)
//	}) {
//
// A node of an earlier release knows no cursors: its list is read by page numbers,
// where changes move objects from page to page.
func All[T any](ctx context.Context, list func(context.Context, Read) (Page[T], error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		r := Read{Size: model.MaxPageSize, Walk: true}
		for n := 0; ; n++ {
			p, err := list(ctx, r)
			if r.Walk && !walks(p, n, err) {
				r = Read{Size: r.Size, Page: n}
				p, err = list(ctx, r)
			}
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
			if r.Walk && p.NextCursor == "" || !r.Walk && n+1 >= p.Paging.TotalPages {
				return
			}
			r.Cursor, r.Page = p.NextCursor, n+1
		}
	}
}

// walks reports whether page n of a walk is one. A node of an earlier release
// refuses the cursor or gives its first page without one.
func walks[T any](p Page[T], n int, err error) bool {
	if err != nil {
		return n > 0 || model.CodeOf(err) != model.CodeInvalid
	}
	return p.Paging.Page == n && (n > 0 || p.NextCursor != "" || p.Paging.TotalPages <= 1)
}

// List reads a page of any list, each object as the node wrote it: path is that of the
// list, as for Do, and q its filters.
func (c *Client) List(ctx context.Context, path string, q url.Values, r Read) (Page[json.RawMessage], error) {
	return get[Page[json.RawMessage]](ctx, c, path, merge(r.query(), q))
}

// Part says which part of a long list is read.
type Part struct {
	// Limit is how many rows at most; 0 is the server's default of 50.
	Limit int
	// Cursor is the NextCursor of the part before; empty: the beginning.
	Cursor string
}

func (p Part) add(q url.Values) url.Values {
	if p.Limit > 0 {
		q.Set("limit", strconv.Itoa(p.Limit))
	}
	return set(q, "cursor", p.Cursor)
}
