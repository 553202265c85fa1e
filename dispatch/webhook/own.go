package webhook

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// ownInterval is how often the names of the nodes are looked up again.
	ownInterval = 30 * time.Second
	// ownTimeout bounds one look at one name.
	ownTimeout = 5 * time.Second
)

// OwnAddresses are those of the cluster itself, which no webhook may reach, for
// GuardOptions.Own. Nodes may be advertised by name: names are looked up in the
// background, because the guard asks for every connection and must not wait for DNS.
type OwnAddresses struct {
	advertised func() []string
	lookup     func(ctx context.Context, network, host string) ([]netip.Addr, error)
	log        hclog.Logger

	mu    sync.Mutex
	names map[string][]netip.Addr // what a name meant last
}

// NewOwnAddresses makes those of the members that advertised names, "host:port" for
// each listener. Names count once Run has looked them up.
func NewOwnAddresses(advertised func() []string, log hclog.Logger) *OwnAddresses {
	return &OwnAddresses{advertised: advertised, lookup: net.DefaultResolver.LookupNetIP, log: log}
}

// List returns the current addresses. A name that was never looked up with
// success is missing.
func (o *OwnAddresses) List() []netip.AddrPort {
	var out []netip.AddrPort
	for _, a := range o.advertised() {
		if p, err := netip.ParseAddrPort(a); err == nil {
			out = append(out, p)
			continue
		}
		host, port, ok := splitName(a)
		if !ok {
			continue
		}
		o.mu.Lock()
		for _, ip := range o.names[host] {
			out = append(out, netip.AddrPortFrom(ip, port))
		}
		o.mu.Unlock()
	}
	return out
}

// HasName reports whether a node is advertised by this name and port, for GuardOptions.OwnName.
func (o *OwnAddresses) HasName(host string, port uint16) bool {
	return slices.ContainsFunc(o.advertised(), func(a string) bool {
		h, p, ok := splitName(a)
		return ok && p == port && model.NormalHost(h) == model.NormalHost(host)
	})
}

func splitName(a string) (host string, port uint16, ok bool) {
	host, text, err := net.SplitHostPort(a)
	if err != nil {
		return "", 0, false
	}
	p, err := netip.ParseAddrPort("0.0.0.0:" + text)
	return host, p.Port(), err == nil && host != ""
}

// Run looks the names up until ctx ends.
func (o *OwnAddresses) Run(ctx context.Context) error {
	return job.Every(ctx, ownInterval, func() error {
		o.refresh(ctx)
		return nil
	})
}

// refresh looks every name up once. One that cannot be looked up keeps what it
// meant before; one that is not advertised any more is forgotten.
func (o *OwnAddresses) refresh(ctx context.Context) {
	next := map[string][]netip.Addr{}
	for _, a := range o.advertised() {
		host, _, ok := splitName(a)
		if _, numeric := netip.ParseAddr(host); !ok || numeric == nil || next[host] != nil {
			continue
		}
		lookupCtx, cancel := context.WithTimeout(ctx, ownTimeout)
		ips, err := o.lookup(lookupCtx, "ip", host)
		cancel()
		if err != nil {
			o.log.Debug("cannot look up the name of a node; webhooks stay blocked from its previous addresses", "name", host, "error", err)
			o.mu.Lock()
			ips = slices.Clone(o.names[host])
			o.mu.Unlock()
		}
		for i := range ips {
			ips[i] = ips[i].Unmap()
		}
		next[host] = ips
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.names = next
}
