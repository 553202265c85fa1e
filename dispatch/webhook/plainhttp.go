package webhook

import (
	"context"
	"net/netip"
	"net/url"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

// plainLookUpTimeout bounds the lookup of a name in an http URL. It leaves time to ask a second name server.
const plainLookUpTimeout = 10 * time.Second

// PlainRule says where plain HTTP may go. The zero value lets it go anywhere.
type PlainRule struct {
	// RequireHTTPS keeps plain HTTP within Allow.
	RequireHTTPS bool
	// Allow is the operator's allow-list.
	Allow []netip.Prefix
}

// Judge reports whether the rule refuses a URL. If that depends on the addresses of the URL's host, it returns the
// host's name instead, for [Sender.AllowsPlain].
func (r PlainRule) Judge(raw string) (refused bool, name string) {
	if !r.RequireHTTPS || !event.PlainHTTP(raw) {
		return false, ""
	}
	u, err := url.Parse(raw)
	if err != nil || len(r.Allow) == 0 {
		return true, ""
	}
	host := u.Hostname()
	if addr, _ := literal(host); addr.IsValid() {
		return !r.permits(addr), ""
	}
	if isLocalhost(host) {
		return !r.permits(netip.AddrFrom4([4]byte{127, 0, 0, 1})) && !r.permits(netip.IPv6Loopback()), ""
	}
	return false, host
}

// permits reports whether plain HTTP may go to an address. It may not go to the zero Addr, which stands for a name that
// the proxy resolves, and not through a listed gateway to an IPv4 address outside the list.
func (r PlainRule) permits(addr netip.Addr) bool {
	addr = addr.Unmap()
	outside := func(a netip.Addr) bool { return !containedIn(r.Allow, a) }
	return !r.RequireHTTPS || !outside(addr) && !slices.ContainsFunc(embedded(addr), outside)
}

// AllowsPlain reports whether a host name now has an address that plain HTTP may go to. The error is that of the lookup.
func (s *Sender) AllowsPlain(ctx context.Context, name string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, plainLookUpTimeout)
	defer cancel()
	addrs, err := s.dialer.resolve(ctx, name)
	return slices.ContainsFunc(addrs, s.opts.Guard.plain.permits), err
}

// CheckURL is [Guard.CheckURL] for a URL that is stored. It also looks up the name in an http URL, so that nobody
// saves one that gets no deliveries. That would take too long for the URLs of events.
func (s *Sender) CheckURL(raw string) error {
	err := s.opts.Guard.CheckURL(raw)
	if _, name := s.opts.Guard.plain.Judge(raw); err == nil && name != "" {
		// A failed lookup gets the same answer, which so reveals nothing about the operator's names.
		if allowed, _ := s.AllowsPlain(context.Background(), name); !allowed {
			return plainRefusal()
		}
	}
	return err
}
