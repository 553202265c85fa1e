package accounts

import (
	"cmp"
	"net/netip"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// The wire types of /auth/1 and /accounts/1. A PUT
// changes what it names: an absent member stays, null clears.
type (
	sessionIn struct {
		Username string       `json:"username" api:"required"`
		Password model.Secret `json:"password" api:"required"`
	}
	sessionOut struct {
		Token string `json:"token"`
	}
	renewedOut struct {
		Token          string    `json:"token"`
		TokenExpiresAt time.Time `json:"tokenExpiresAt"`
		SessionEndsAt  time.Time `json:"sessionEndsAt"`
	}

	tokenOut struct {
		AccessToken string `json:"access_token"`
		TokenType   string `json:"token_type"`
		ExpiresIn   int    `json:"expires_in"` // seconds
		Scope       string `json:"scope"`
	}
	oauthError struct {
		Error       string `json:"error"`
		Description string `json:"error_description,omitempty"`
	}

	// timestampsIn lets a response be sent back.
	timestampsIn struct {
		CreatedAt strictjson.ReadOnly `json:"createdAt"`
		UpdatedAt strictjson.ReadOnly `json:"updatedAt"`
	}

	accountPatchIn struct {
		timestampsIn
		AccountID string `json:"accountId"`
		client.AccountUpdate
	}
	accountIn struct {
		AccountID        string        `json:"accountId" api:"required"`
		Name             string        `json:"name"`
		Disabled         bool          `json:"disabled"`
		PayloadRetention *int64        `json:"payloadRetentionSeconds"`
		Routing          model.Routing `json:"routing"`
	}
	accountOut struct {
		AccountID        string        `json:"accountId"`
		Name             string        `json:"name,omitempty"`
		Disabled         bool          `json:"disabled"`
		PayloadRetention *int64        `json:"payloadRetentionSeconds,omitempty"`
		Routing          model.Routing `json:"routing"`
		CreatedAt        time.Time     `json:"createdAt"`
		UpdatedAt        time.Time     `json:"updatedAt"`
	}

	keyIn struct {
		Name        string     `json:"name"`
		Scopes      []string   `json:"scopes" api:"required"`
		ExpiresAt   *time.Time `json:"expiresAt"`
		CIDRs       []string   `json:"cidrs"`
		Disabled    bool       `json:"disabled"`
		RequestRate int        `json:"requestRate"`
	}
	keyPatchIn struct {
		timestampsIn
		CreatedBy     strictjson.ReadOnly  `json:"createdBy"`
		CreatedByName strictjson.ReadOnly  `json:"createdByName"`
		KeyID         string               `json:"keyId"`
		AccountID     string               `json:"accountId"`
		Name          model.Opt[string]    `json:"name"`
		Scopes        model.Opt[[]string]  `json:"scopes"`
		ExpiresAt     model.Opt[time.Time] `json:"expiresAt"`
		CIDRs         model.Opt[[]string]  `json:"cidrs"`
		Disabled      model.Opt[bool]      `json:"disabled"`
		RequestRate   model.Opt[int]       `json:"requestRate"`
	}
	// keyCreatedOut is the only answer that shows a key's secret.
	keyCreatedOut struct {
		client.Key
		Plaintext string `json:"key"`
	}

	userIn struct {
		Username string       `json:"username" api:"required"`
		Password model.Secret `json:"password" api:"required"`
		Scopes   []string     `json:"scopes" api:"required"`
		Disabled bool         `json:"disabled"`
	}
	userPatchIn struct {
		timestampsIn
		DisplayName strictjson.ReadOnly     `json:"displayName"`
		Issuer      strictjson.ReadOnly     `json:"issuer"`
		Username    string                  `json:"username"`
		AccountID   string                  `json:"accountId"`
		Password    model.Opt[model.Secret] `json:"password"`
		Scopes      model.Opt[[]string]     `json:"scopes"`
		Disabled    model.Opt[bool]         `json:"disabled"`
	}
)

func accountWire(a model.Account) accountOut {
	return accountOut{AccountID: a.ID, Name: a.Name, Disabled: a.Disabled, PayloadRetention: a.PayloadRetention, Routing: cmp.Or(a.Routing, model.RoutingAll), CreatedAt: a.CreatedAt, UpdatedAt: a.UpdatedAt}
}

func keyWire(k model.Key) client.Key {
	out := client.Key{
		KeyID: k.ID, AccountID: k.Account, Name: k.Name, Scopes: rest.NonNil(k.Scopes), CIDRs: make([]string, 0, len(k.CIDRs)),
		ExpiresAt: k.ExpiresAt.UTC(), Disabled: k.Disabled, RequestRate: k.RequestRate, CreatedAt: k.CreatedAt, UpdatedAt: k.UpdatedAt,
		CreatedBy: k.CreatedBy, CreatedByName: k.CreatedByName,
	}
	for _, p := range k.CIDRs {
		out.CIDRs = append(out.CIDRs, p.String())
	}
	return out
}

func userWire(u model.User) client.User {
	return client.User{
		Username: u.Username, AccountID: u.Account, Scopes: rest.NonNil(u.Scopes), Disabled: u.Disabled, CreatedAt: u.CreatedAt, UpdatedAt: u.UpdatedAt,
		DisplayName: u.DisplayName, Issuer: u.Issuer,
	}
}

func auditWire(a model.AuditRecord) client.AuditRecord {
	out := client.AuditRecord{Index: a.Index, At: a.At, Actor: a.Actor, ActorName: a.ActorName, ActorFrom: a.ActorFrom, RequestID: a.RequestID, Action: a.Action, Object: a.Object, MoreChanges: a.ChangesCut, AccountDeletedAt: a.AccountDeletedAt}
	for _, c := range a.Changes {
		if c.Member == "url" || strings.HasSuffix(c.Member, "Url") {
			c.Before, c.After = auditURL(c.Before), auditURL(c.After)
		}
		if name, ok := auditMembers[c.Member]; ok {
			c.Member = name
		}
		out.Changes = append(out.Changes, client.AuditChange(c))
	}
	return out
}

// auditURL masks a URL of an audit record. A path that the record has cut loses its last segment,
// which may be the start of a long one.
func auditURL(s string) string {
	if strings.HasSuffix(s, "…") && !strings.Contains(s, "?") {
		s = s[:strings.LastIndexByte(s, '/')+1] + "…"
	}
	return model.MaskURL(s)
}

// auditMembers are the names of this API of members that are kept under other
// names.
var auditMembers = map[string]string{
	"url": "webhook.notifyUrl", "contentType": "webhook.contentType", "securityId": "security.authId", "certificateId": "clientCertificateId",
	"connectTimeoutMs": "connectTimeout", "readTimeoutMs": "readTimeout", "enabledSslProtocols": "enabledSSLProtocols",
	"passwordHash": "password", "hash": "key",
}

// maxCIDRs bounds the address ranges of one key.
const maxCIDRs = 64

// parseCIDRs reads address ranges; a bare address is the range of itself.
// IPv4 in IPv6 form is refused, because peers are compared in IPv4 form.
func parseCIDRs(in []string, v *model.Violations) []netip.Prefix {
	if len(in) > maxCIDRs {
		v.Add("cidrs", "must have at most %d items", maxCIDRs)
		return nil
	}
	var out []netip.Prefix
	for i, s := range in {
		p, err := netip.ParsePrefix(s)
		if err != nil {
			var a netip.Addr
			if a, err = netip.ParseAddr(s); err == nil && a.Zone() == "" {
				p = netip.PrefixFrom(a, a.BitLen())
			}
		}
		if err != nil || !p.IsValid() || p.Addr().Is4In6() {
			v.Add(rest.ItemPath("cidrs", i), "must be an address or a range such as 192.0.2.0/24 or 2001:db8::/32")
			continue
		}
		out = append(out, p.Masked())
	}
	return out
}
