// Package forwarded determines the address, scheme and host that a client used for a
// request that came through proxies. The API and the console get them only from
// [Proxies.Client].
//
// Anybody can forge forwarding headers, so they count only from addresses that the
// operator trusts. An uncertain value is left unknown, never guessed, and an API key
// that is bound to addresses is rejected if the address is unknown.
package forwarded

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

const (
	// maxHops is how many proxies may stand between a client and this node.
	maxHops = 32
	// maxHost is the length of the longest host name, with a port.
	maxHost = 255 + len(":65535")
)

// Proxies are the networks whose word about a client counts. The zero value
// trusts nobody.
type Proxies []netip.Prefix

// Client is who made a request.
type Client struct {
	// Addr is not valid when it cannot be told.
	Addr netip.Addr
	// Remote is Addr as http.Request.RemoteAddr has it, for a request that is
	// made in the client's name.
	Remote string
	// HTTPS: the client speaks TLS, with this node or with a proxy.
	HTTPS bool
	// Host is that of the address which the client used, with its port unless
	// that is the one of the scheme.
	Host string
}

// Origin is the scheme and host by which the client reaches this node.
func (c Client) Origin() string {
	if c.HTTPS {
		return "https://" + c.Host
	}
	return "http://" + c.Host
}

// hop is what one proxy says about whom it got the request from.
type hop struct {
	addr        netip.Addr // not valid: hidden or malformed
	proto, host string
}

// Client finds out who made a request: the last one in the chain that is not a
// trusted proxy. When all are, it is the first.
func (p Proxies) Client(r *http.Request) Client {
	peer := remote(r.RemoteAddr)
	c := Client{Addr: peer, Remote: r.RemoteAddr, HTTPS: r.TLS != nil, Host: r.Host}
	if !p.trusts(peer) {
		return c
	}
	clients := list(r.Header.Values("X-Forwarded-For"))
	usual, depth := p.first(usualHops(clients), peer)
	at := usual
	if lines := r.Header.Values("Forwarded"); len(lines) > 0 {
		var n int
		at, n = p.first(standardHops(lines), peer)
		if len(clients) == 0 {
			depth = n
		} else if usual.addr != at.addr {
			// A proxy sets one of the two headers and may hand on the other as the
			// client wrote it. Which one that is cannot be told from here.
			at.addr = netip.Addr{}
		}
	}
	// These two count with or without X-Forwarded-For, where Forwarded is silent.
	at.proto = cmp.Or(at.proto, entry(r.Header.Values("X-Forwarded-Proto"), depth))
	at.host = cmp.Or(at.host, entry(r.Header.Values("X-Forwarded-Host"), depth))
	if at.addr != peer {
		c.Addr, c.Remote = at.addr, netip.AddrPortFrom(at.addr, 0).String()
	}
	switch {
	case strings.EqualFold(at.proto, "https"):
		c.HTTPS = true
	case strings.EqualFold(at.proto, "http"):
		c.HTTPS = false
	}
	if validHost(at.host) {
		c.Host = at.host
	}
	c.Host = strings.TrimSuffix(c.Host, map[bool]string{true: ":443", false: ":80"}[c.HTTPS])
	return c
}

func (p Proxies) trusts(a netip.Addr) bool {
	return slices.ContainsFunc(p, func(n netip.Prefix) bool { return n.Contains(a) })
}

// first walks from the nearest proxy towards the client, as long as those that
// it passes are trusted, and says which hop from the end that is; 0: too far. The peer is
// the answer when there is nothing to walk.
func (p Proxies) first(hops []hop, peer netip.Addr) (at hop, depth int) {
	at, depth = hop{addr: peer}, 1
	for i, h := range slices.Backward(hops) {
		if at, depth = h, len(hops)-i; depth > maxHops {
			return hop{}, 0
		}
		if !p.trusts(at.addr) { // nor is one whose address is not known
			break
		}
	}
	return at, depth
}

// usualHops reads the entries of X-Forwarded-For.
func usualHops(clients []string) []hop {
	hops := make([]hop, len(clients))
	for i, a := range clients {
		hops[i].addr = address(a)
	}
	return hops
}

// list joins the lines of a header, the last maxHops and one more entries.
func list(lines []string) []string {
	if len(lines) == 0 {
		return nil
	}
	all := strings.Split(strings.Join(lines, ","), ",")
	if len(all) > maxHops+1 {
		all = all[len(all)-maxHops-1:]
	}
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

// entry is the nth from the end of X-Forwarded-Proto or -Host, or the first when there
// are fewer: they may have one for every proxy, or only that of one which set them.
func entry(lines []string, n int) string {
	all := list(lines)
	if len(all) == 0 || n == 0 {
		return ""
	}
	return all[max(0, len(all)-n)]
}

// standardHops reads Forwarded (RFC 7239). A line that is malformed hides all
// that stands in it: each proxy that adds a line of its own is still heard.
func standardHops(lines []string) []hop {
	var hops []hop
	for _, line := range lines {
		got, ok := parseForwarded(line)
		if !ok {
			got = []hop{{}}
		}
		hops = append(hops, got...)
	}
	return hops
}

// remote is the address of a connection.
func remote(s string) netip.Addr {
	ap, err := netip.ParseAddrPort(s)
	if err != nil {
		return netip.Addr{}
	}
	return plain(ap.Addr())
}

// address reads what a proxy calls a client: an address, in brackets if it is
// IPv6, with a port or without.
func address(s string) netip.Addr {
	if a, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(s, "["), "]")); err == nil {
		return plain(a)
	}
	return remote(s)
}

// plain gives one form to an address that can be written in several.
func plain(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

// validHost reports whether a host can stand in an address.
func validHost(s string) bool {
	return s != "" && len(s) <= maxHost && !strings.ContainsFunc(s, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("-._:[]", r)
	})
}
