package web

import (
	"strconv"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// PageSize is how many rows a list shows at a time.
const PageSize = 50

// ListPage returns the page of a numbered list that the request asks for.
func (v *Visit) ListPage() client.Read {
	n, err := strconv.Atoi(v.Query("page"))
	if err != nil || n < 1 {
		n = 1
	}
	return client.Read{Page: n - 1, Size: PageSize}
}

// ListPart returns the part of a cursor-paginated list that the request asks for.
func (v *Visit) ListPart() client.Part {
	return client.Part{Limit: PageSize, Cursor: v.Query("cursor")}
}

// Pager is the data of the pagination controls below a list.
type Pager struct {
	// These fields describe a list with numbered pages. Page counts from 1; First and Last are the
	// numbers of its first and last rows.
	Page, Pages, Total, First, Last int
	// Cursor reports whether the list is paginated by cursor. Only then do Next and HasFirst apply.
	Cursor   bool
	Next     string // cursor of the next part, or empty at the end of the list
	HasFirst bool   // whether to link back to the first part
}

// PagerOf returns the pager for one page of a numbered list.
func PagerOf[T any](p client.Page[T]) Pager {
	g := p.Paging
	out := Pager{Page: g.Page + 1, Pages: max(1, g.TotalPages), Total: g.TotalResults}
	if len(p.Results) > 0 {
		out.First = g.Page*g.Size + 1
		out.Last = out.First + len(p.Results) - 1
	}
	return out
}

// PageOf returns one page of a list that the API returns whole. A page beyond the end gives the last
// page.
func PageOf[T any](all []T, r client.Read) (p client.Page[T]) {
	g := &p.Paging
	g.Size, g.TotalResults, g.TotalPages = r.Size, len(all), (len(all)+r.Size-1)/r.Size
	g.Page = max(0, min(r.Page, g.TotalPages-1))
	p.Results = all[g.Page*r.Size : min(len(all), (g.Page+1)*r.Size)]
	return p
}

// CursorPager returns the pager for one part of a cursor-paginated list.
func (v *Visit) CursorPager(next string) Pager {
	return Pager{Cursor: true, Next: next, HasFirst: v.Query("cursor") != ""}
}

// Beyond reports whether the list has rows but ends before this page.
func (p Pager) Beyond() bool { return !p.Cursor && p.Total > 0 && p.First == 0 }

// Prev returns the number of the previous page, or 0 if there is none.
func (p Pager) Prev() int {
	if p.Page <= 1 {
		return 0
	}
	return min(p.Page-1, p.Pages)
}

// Following returns the number of the next page, or 0 if there is none.
func (p Pager) Following() int {
	if p.Page >= p.Pages {
		return 0
	}
	return p.Page + 1
}

// SortedPage is [Visit.ListPage] for a list that the API sorts. The query has sort=name, or sort=-name
// for descending order.
func (v *Visit) SortedPage() client.Read {
	r := v.ListPage()
	key, descending := strings.CutPrefix(v.Query("sort"), "-")
	r.SortBy, r.Descending = model.SortKey(strings.ToUpper(key)), descending
	return r
}

// SortHeading is the heading of a column that sorts its list.
type SortHeading struct {
	Label, Class, Href string
	// State is the value of aria-sort. It is empty if the list is not sorted by this column.
	State string
}

// Sort returns a column heading that sorts the list. Successive clicks select the order given by
// first, then its reverse, then the default order (newest first).
func (p *Page) Sort(first, label, class string) SortHeading {
	reverse, descending := strings.CutPrefix(first, "-")
	if !descending {
		reverse = "-" + first
	}
	now := p.Query("sort")
	next, current := map[string]string{first: reverse, reverse: ""}[now]
	h := SortHeading{Label: label, Class: class, Href: p.With("sort", next)}
	switch {
	case !current:
		h.Href = p.With("sort", first)
	case strings.HasPrefix(now, "-"):
		h.State = "descending"
	default:
		h.State = "ascending"
	}
	return h
}
