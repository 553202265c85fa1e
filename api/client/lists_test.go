package client

import (
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// accountsPage answers with page n of 3, whose accounts have one letter each.
func accountsPage(n int, ids, cursor string) reply {
	var rows []string
	for _, id := range ids {
		rows = append(rows, fmt.Sprintf(`{"accountId":%q}`, string(id)))
	}
	return reply{status: 200, body: fmt.Sprintf(`{"results":[%s],"paging":{"page":%d,"size":2,"totalPages":3,"totalResults":5,"nextCursor":%q}}`, strings.Join(rows, ","), n, cursor)}
}

func allAccounts(t *testing.T, c *Client, most int) (ids string, err error) {
	t.Helper()
	for a, e := range All(t.Context(), c.Accounts) {
		if e != nil {
			return ids, e
		}
		if ids += a.AccountID; len(ids) == most {
			break
		}
	}
	return ids, nil
}

// A list is run through by its cursors, and ends at the first error and when the
// caller has enough.
func TestAll(t *testing.T) {
	t.Parallel()
	pages := []reply{accountsPage(0, "ab", "c1"), accountsPage(1, "cd", "c2"), accountsPage(2, "e", "")}
	c, s := newScripted(t, Retry{}, pages)
	if ids, err := allAccounts(t, c, 99); ids != "abcde" || err != nil || len(s.seen) != 3 ||
		s.seen[0].line != "GET /accounts/1/accounts?cursor=&size=100" || s.seen[2].line != "GET /accounts/1/accounts?cursor=c2&size=100" {
		t.Errorf("%s, %v, %+v", ids, err, s.seen)
	}
	c, s = newScripted(t, Retry{}, pages)
	if ids, err := allAccounts(t, c, 3); ids != "abc" || err != nil || len(s.seen) != 2 {
		t.Errorf("three of five: %s, %v, %d requests", ids, err, len(s.seen))
	}
	c, _ = newScripted(t, Retry{}, []reply{pages[0], {status: 403, body: `{}`}})
	if ids, err := allAccounts(t, c, 99); ids != "ab" || model.CodeOf(err) != model.CodeForbidden {
		t.Errorf("with an error: %s, %v", ids, err)
	}
	c, s = newScripted(t, Retry{}, []reply{{status: 200, body: `{}`}})
	if ids, err := allAccounts(t, c, 99); ids != "" || err != nil || len(s.seen) != 1 {
		t.Errorf("an empty list: %s, %v", ids, err)
	}
}

// A sorted list, and the keys of a user, come without a cursor.
func TestAll_withoutCursors(t *testing.T) {
	t.Parallel()
	c, s := newScripted(t, Retry{}, []reply{accountsPage(0, "ab", ""), accountsPage(1, "cd", ""), accountsPage(2, "e", "")})
	if ids, err := allAccounts(t, c, 99); ids != "abcde" || err != nil || s.seen[2].line != "GET /accounts/1/accounts?page=2&size=100" {
		t.Errorf("%s, %v, %+v", ids, err, s.seen)
	}
}
