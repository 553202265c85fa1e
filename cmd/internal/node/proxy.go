package node

import (
	"context"
	"fmt"
	"slices"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/dispatch/webhook"
)

// methodMakeWay is the peer call by which a node that gets no tunnel through the egress proxy asks the others to
// free one.
const methodMakeWay = "proxy.makeWay"

type makeWayRequest struct {
	Refused bool `json:"refused"`
}

// askToMakeWay implements webhook.ProxyOptions.AskPeers. A node that does not know the call counts as having freed
// no tunnel.
func (m members) askToMakeWay(ctx context.Context, refused bool) (made bool) {
	peercall.Gather(ctx, m.cluster.Caller(), m.notDown(), methodMakeWay, makeWayRequest{refused}, func(one bool) { made = made || one })
	return made
}

func makeWay(s *webhook.Sender) peercall.Handler {
	return peercall.Answer(func(ctx context.Context, r makeWayRequest) (bool, error) { return s.MakeWay(ctx, r.Refused), nil })
}

// readProxy returns the settings of the egress proxy, with the CA certificates and credentials read from their
// files.
func readProxy(c config.Config) (o webhook.ProxyOptions, err error) {
	o.URL, o.Resolves = c.EgressProxy, c.EgressProxyResolves
	if o.ExceptNetworks, o.ExceptDomains, err = c.ProxyExceptions(); err != nil {
		return o, err
	}
	if o.RootCAs, err = trustedCAs(c.EgressProxyCA); err != nil {
		return o, fmt.Errorf("--egress-proxy-ca: %w", err)
	}
	o.Credentials, err = c.ProxyCredentials()
	return o, err
}

func proxyFiles(c config.Config) []string {
	return slices.DeleteFunc([]string{c.EgressProxyCredentialsFile, c.EgressProxyCA}, func(f string) bool { return f == "" })
}
