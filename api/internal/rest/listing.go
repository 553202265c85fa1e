package rest

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"maps"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/internal/credential"
	"example.com/belfry/fsm/model"
)

// Lister pages and sorts the lists of stored objects.
type Lister struct {
	health       EventHealth
	destinations Destinations
	tokens       *credential.Signer
	turns        *model.Turns // of sorting
}

// Listing says which part of a list a request asks for: a page by its number, or
// with a cursor what comes after another part.
type Listing struct {
	lists      *Lister
	page, size int
	Cursor     bool
	at         walk
}

// walk is what a cursor of a list of objects says. Page and total are for the
// client to see how far it is.
type walk struct {
	before uint64 // log index; 0: the beginning
	page   int
	total  int // when the walk began
}

// Listing reads page, size and cursor.
func (ls *Lister) Listing(r *Request) (Listing, error) {
	page, size, err := r.PageParams()
	l := Listing{lists: ls, page: page, size: size, Cursor: r.Query.Has("cursor")}
	if err != nil || !l.Cursor {
		return l, err
	}
	var v model.Violations
	if r.Query.Has("page") {
		v.Add("page", "cannot be combined with cursor, which continues from the previous page")
	}
	if text := r.Filter("cursor", func(string) string { return "" }, &v); text != "" {
		var ok bool
		if l.at, ok = ls.openWalk(r, text); !ok {
			v.Add("cursor", "must be the nextCursor of the previous page of this list; start again with an empty cursor")
		}
	}
	return l, v.Err()
}

// RespondPage answers with a page of a list that has no cursor.
func RespondPage[T, W any](r *Request, p model.Page[T], toWire func(T) W) error {
	return r.JSON(http.StatusOK, envelope(p, toWire))
}

// RespondList answers with the part of a list that was asked for.
func RespondList[T, W any](r *Request, l Listing, toWire func(T) W, page func(page, size int) (model.Page[T], error), older func(before uint64, size int) (model.Part[T], error)) error {
	if !l.Cursor {
		p, err := page(l.page, l.size)
		if err != nil {
			return err
		}
		return RespondPage(r, p, toWire)
	}
	part, err := older(l.at.before, l.size)
	if err != nil {
		return err
	}
	if l.at.before == 0 {
		l.at.total = part.Total
	}
	out := envelope(model.Page[T]{Items: part.Items, Page: l.at.page, Size: l.size, Total: l.at.total}, toWire)
	if part.Next != 0 {
		out.Paging.NextCursor = l.lists.sealWalk(r, walk{part.Next, l.at.page + 1, l.at.total})
	}
	return r.JSON(http.StatusOK, out)
}

// Cursors are encrypted: log indexes tell an account how much others change.
const (
	walkDomain = "belfry list cursor v1\x00"
	// maxWalk bounds the text of a cursor.
	maxWalk = 128
)

func walkCipher(tokenKey []byte) cipher.AEAD {
	m := hmac.New(sha256.New, tokenKey)
	m.Write([]byte(walkDomain))
	block, err := aes.NewCipher(m.Sum(nil))
	if err != nil {
		panic(err) // the size of the key is right
	}
	a, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err) // the size of the block is right
	}
	return a
}

// list names the list of the request, so that the cursor of another is refused.
func (ls *Lister) list(r *Request) []byte {
	parts := []string{r.Caller.Account, r.Route.Path}
	for _, name := range slices.Sorted(maps.Keys(r.params)) {
		parts = append(parts, r.params[name])
	}
	return []byte(strings.Join(parts, "\x00"))
}

func (ls *Lister) sealWalk(r *Request, w walk) string {
	b := binary.AppendUvarint(nil, w.before)
	b = binary.AppendUvarint(b, uint64(w.page))                                                         //nolint:gosec // never negative
	b = binary.AppendUvarint(b, uint64(w.total))                                                        //nolint:gosec // never negative
	return CursorEncoding.EncodeToString(walkCipher(ls.tokens.Keys()[0]).Seal(nil, nil, b, ls.list(r))) //nolint:gosec // the cipher makes the nonce
}

func (ls *Lister) openWalk(r *Request, text string) (w walk, ok bool) {
	if len(text) > maxWalk {
		return w, false
	}
	sealed, err := CursorEncoding.DecodeString(text)
	if err != nil {
		return w, false
	}
	for _, key := range ls.tokens.Keys() {
		b, err := walkCipher(key).Open(nil, nil, sealed, ls.list(r))
		if err != nil {
			continue
		}
		var v [3]uint64
		for i := range v {
			var n int
			v[i], n = binary.Uvarint(b)
			b = b[max(n, 0):]
		}
		return walk{v[0], int(v[1]), int(v[2])}, v[0] != 0 //nolint:gosec // what sealWalk wrote
	}
	return w, false
}

// CursorEncoding turns the bytes of a cursor into text.
var CursorEncoding = base64.RawURLEncoding.Strict()
