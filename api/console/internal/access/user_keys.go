package access

import (
	"cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
)

// maxUserKeys is how many of a user's keys a page lists.
const maxUserKeys = 100

// keysOf returns links to the API keys that u has created, which outlive the user. If there are too
// many, the last entry counts the others and has no address.
func keysOf(v *web.Visit, u userView) ([]web.Link, error) {
	p, err := v.API.UserKeys(v.Ctx(), u.Account, u.Username, client.Read{Size: maxUserKeys})
	var links []web.Link
	for _, k := range p.Results {
		link := web.Link{Label: cmp.Or(k.Name, k.KeyID), Href: u.At("/keys/{}", k.KeyID)}
		if k.AccountID != u.Account {
			link.Label, link.Href = link.Label+" (account "+k.AccountID+")", web.InAccount(k.AccountID, web.At("/keys/{}", k.KeyID))
		}
		if k.Disabled || !k.ExpiresAt.IsZero() {
			link.Label += ", " + keyRowOf(v, k).State
		}
		links = append(links, link)
	}
	if more := p.Paging.TotalResults - len(links); more > 0 {
		links = append(links, web.Link{Label: "and " + format.Plural(more, "older key", "older keys")})
	}
	return links, err
}
