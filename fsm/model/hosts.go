package model

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// MaxHosts is how many hosts a security setting can be bound to.
const MaxHosts = 64

const (
	maxHostName  = 253
	maxHostLabel = 63
	anyHost      = "*." // before a domain: every name below it
)

// NormalHost is a host as Security.Hosts has it: in lower case, without the
// brackets of an IPv6 address and the last dot of a name. It decides nothing by
// tables of a library: all builds come to the same answer.
func NormalHost(host string) string {
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if strings.Contains(host, ":") {
		if a, err := netip.ParseAddr(host); err == nil {
			return a.String()
		}
	}
	lower := []byte(strings.TrimSuffix(host, "."))
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] = c + 'a' - 'A'
		}
	}
	return string(lower)
}

// HostOf is the NormalHost of a URL, "" for none.
func HostOf(url string) string {
	_, rest, ok := strings.Cut(url, "://")
	if !ok {
		return ""
	}
	if i := strings.IndexAny(rest, "/?#\\"); i >= 0 {
		rest = rest[:i]
	}
	rest = rest[strings.LastIndexByte(rest, '@')+1:]
	if i := strings.LastIndexByte(rest, ':'); i > strings.LastIndexByte(rest, ']') {
		rest = rest[:i]
	}
	return NormalHost(rest)
}

// AllowsHost reports whether credentials that are bound to hosts may go to host,
// a NormalHost or one of the forms of Security.Hosts. No hosts are all.
func AllowsHost(hosts []string, host string) bool {
	return len(hosts) == 0 || slices.ContainsFunc(hosts, func(h string) bool {
		below, wild := strings.CutPrefix(h, anyHost)
		return h == host || wild && len(host) > len(below)+1 && strings.HasSuffix(host, "."+below)
	})
}

// HostsWithin reports whether credentials that are bound to inner go nowhere
// where outer does not let them go.
func HostsWithin(inner, outer []string) bool {
	return len(outer) == 0 || len(inner) > 0 && !slices.ContainsFunc(inner, func(h string) bool { return !AllowsHost(outer, h) })
}

// hosts checks what a security setting is bound to.
func (v *Violations) hosts(p path, hosts []string) {
	if len(hosts) > MaxHosts {
		v.Add(p.of("hosts"), "must have at most %d items", MaxHosts)
		return
	}
	for i, h := range hosts {
		switch {
		case !isHost(h):
			v.Add(p.item("hosts", i), "must be a host without scheme, port and path, such as hooks.example.com, *.example.com or 192.0.2.1; write an international name in its xn-- form")
		case slices.Contains(hosts[:i], h):
			v.Add(p.item("hosts", i), "must not be repeated")
		}
	}
}

// isHost reports whether h has one of the forms of Security.Hosts.
func isHost(h string) bool {
	name, wild := strings.CutPrefix(h, anyHost)
	if name != NormalHost(name) || len(name) > maxHostName {
		return false
	}
	if a, err := netip.ParseAddr(name); err == nil {
		return !wild && a.Zone() == "" && !a.Is4In6()
	}
	last := ""
	for last = range strings.SplitSeq(name, ".") {
		if last == "" || len(last) > maxHostLabel || strings.ContainsFunc(last, func(r rune) bool {
			return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' && r != '_'
		}) {
			return false
		}
	}
	// The last part of a name is never a number: else it is an address in a
	// spelling that no webhook URL may have.
	return strings.ContainsFunc(last, func(r rune) bool { return r < '0' || r > '9' }) && !strings.HasPrefix(last, "0x")
}

// HostsText names hosts in a sentence, the first few of them.
func HostsText(hosts []string) string {
	const most = 3
	if len(hosts) <= most {
		return strings.Join(hosts, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(hosts[:most], ", "), len(hosts)-most)
}
