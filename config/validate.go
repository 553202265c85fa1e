package config

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"example.com/belfry/fsm/model"
)

// minAdminKey is the least length of an admin key, in bytes.
const minAdminKey = 16

// ValidationErrors is what Validate found. Each entry begins with the name of a flag
// or variable and says what to do.
type ValidationErrors []string

// Error joins the findings in one line.
func (p ValidationErrors) Error() string { return strings.Join(p, "; ") }

var (
	nodeIDPattern = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)
	headerPattern = regexp.MustCompile("^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,64}$")
)

// Validate checks values and their combinations and reports all findings at
// once, as ValidationErrors. It opens no files. Addresses may have port 0, which lets
// the system choose.
func (c Config) Validate() error {
	v := &validator{c: &c}
	for _, f := range table {
		if err := f.inRange(&c); err != nil {
			v.add(f.name(), "%v", err)
		}
	}
	v.node()
	v.addresses()
	v.keysAndTLS()
	v.limits()
	v.egress()
	v.egressProxy()
	v.portal()
	v.oidc()
	v.logAudit()
	v.place("--backup-to", c.BackupTo, "backups must outlive the node")
	v.archive()
	v.proxies()
	v.origins()
	if len(v.found) > 0 {
		return v.found
	}
	return nil
}

type validator struct {
	c     *Config
	found ValidationErrors
}

func (v *validator) add(name, format string, args ...any) {
	v.found = append(v.found, name+" "+fmt.Sprintf(format, args...))
}

func (v *validator) node() {
	switch {
	case v.c.NodeID == "":
		v.add("--node-id", "is required: give every node a unique name, such as n1")
	case !nodeIDPattern.MatchString(v.c.NodeID) || v.c.NodeID == "." || v.c.NodeID == "..":
		v.add("--node-id", "must be 1 to 64 characters of A-Z a-z 0-9 - _ .")
	}
	if v.c.DataDir == "" {
		v.add("--data-dir", "is required: specify a directory that only this node uses")
	}
	if v.c.RejoinUnless != "" && (len(v.c.Join) == 0 || v.c.AutoTLS || !v.c.JoinToken.IsZero()) {
		v.add("--rejoin-unless", "needs --join and your own certificates: with --auto-tls a removed node needs a new token")
	}
}

// splitAddr splits an address and says what is wrong with its form, or "".
func splitAddr(addr string) (host string, port int, msg string) {
	h, p, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, "must be HOST:PORT, such as 127.0.0.1:8600"
	}
	n, err := strconv.ParseUint(p, 10, 16)
	if err != nil {
		return "", 0, "must end in a port between 0 and 65535"
	}
	if strings.ContainsAny(h, " /?#@") {
		return "", 0, "must be HOST:PORT without a scheme or a path"
	}
	return h, int(n), ""
}

// loopback reports whether a host can only be reached from this machine. A
// name other than localhost is not looked up: it may change.
func loopback(host string) bool {
	a, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && a.Unmap().IsLoopback()
}

func wildcard(host string) bool {
	a, err := netip.ParseAddr(host)
	return host == "" || err == nil && a.IsUnspecified()
}

type namedAddr struct {
	name, addr string
	// dialled addresses are used by others: no port 0, no wildcard.
	dialled bool
}

func (v *validator) addresses() {
	c := v.c
	list := []namedAddr{{"--api-addr", c.APIAddr, false}, {"--peer-addr", c.PeerAddr, false}}
	if c.AdminAddr != "" {
		list = append(list, namedAddr{"--admin-addr", c.AdminAddr, false})
	}
	if c.APIAdvertise != "" {
		list = append(list, namedAddr{"--api-advertise", c.APIAdvertise, true})
	}
	if c.PeerAdvertise != "" {
		list = append(list, namedAddr{"--peer-advertise", c.PeerAdvertise, true})
	}
	for _, j := range c.Join {
		list = append(list, namedAddr{"--join", j, true})
	}
	taken := map[string]string{}
	for _, a := range list {
		host, port, msg := splitAddr(a.addr)
		switch {
		case msg != "":
			v.add(a.name, "%s; it is %q", msg, model.Shorten(a.addr, maxQuoted))
			continue
		case a.dialled && (port == 0 || wildcard(host)):
			v.add(a.name, "must be an address that other nodes can dial, with a host and a port; it is %q", model.Shorten(a.addr, maxQuoted))
			continue
		case c.Dev && !loopback(host): // INV config-peer-tls
			v.add(a.name, "must be a loopback address such as 127.0.0.1 with --dev, is %q: change it, or omit --dev and configure TLS", model.Shorten(a.addr, maxQuoted))
		}
		if a.dialled || port == 0 {
			continue
		}
		if other, dup := taken[a.addr]; dup {
			v.add(a.name, "and %s are both %s: use different ports", other, a.addr)
		}
		taken[a.addr] = a.name
	}
	v.advertise("--api", c.APIAddr, c.APIAdvertise)
	v.advertise("--peer", c.PeerAddr, c.PeerAdvertise)
}

// advertise asks for an address that can be dialled when the bound one cannot.
func (v *validator) advertise(prefix, addr, advertise string) {
	host, _, msg := splitAddr(addr)
	if msg == "" && wildcard(host) && advertise == "" && !v.c.Dev { // --dev refuses wildcards anyway
		v.add(prefix+"-advertise", "is required when %s-addr is the wildcard %s: set the address at which others reach this node", prefix, addr)
	}
}

// together asks for all or none of some files.
func (v *validator) together(names []string, values ...string) {
	var missing []string
	for i, f := range values {
		if f == "" {
			missing = append(missing, names[i])
		}
	}
	if len(missing) > 0 && len(missing) < len(values) {
		v.add(strings.Join(missing, " and "), "is also required: %s must be set together", strings.Join(names, ", "))
	}
}

func (v *validator) keysAndTLS() {
	c := v.c
	v.together([]string{"--api-tls-cert", "--api-tls-key"}, c.APITLSCert, c.APITLSKey)
	v.together([]string{"--peer-tls-cert", "--peer-tls-key", "--peer-tls-ca"}, c.PeerTLSCert, c.PeerTLSKey, c.PeerTLSCA)
	if k := c.AdminKey; !k.IsZero() {
		name := "BELFRY_ADMIN_KEY"
		if c.AdminKeyFile != "" {
			name = "the key of --admin-key-file"
		}
		if n := len(k.Reveal()); n < minAdminKey {
			v.add(name, "must have at least %d characters, has %d", minAdminKey, n)
		}
		if strings.ContainsFunc(k.Reveal(), func(r rune) bool { return r <= ' ' || r >= 0x7f }) {
			v.add(name, "must be printable ASCII without spaces, because it is sent in a header")
		}
	}
	v.ownTLS()
	v.plainAPI()
	if c.Dev || c.AutoTLS || !c.JoinToken.IsZero() {
		return
	}
	if c.MasterKeyFile == "" {
		v.add("--master-key-file", `is required unless --dev or --auto-tls is set: if this node's cluster uses --auto-tls, add that flag. For a new cluster, create a file with "belfry cluster master-keys create --out FILE", keep a copy, and use the same file on every node`)
	}
	if c.PeerTLSCert+c.PeerTLSKey+c.PeerTLSCA == "" && v.hasPeers() {
		v.add("--peer-tls-cert, --peer-tls-key and --peer-tls-ca", "are required unless --dev or --auto-tls is set, or the node runs alone with a loopback --peer-addr")
	}
}

// plainAPI keeps API keys and join tokens off the network, unless the operator has chosen otherwise.
//
// INV config-api-tls: plain HTTP beyond loopback needs --trusted-proxy or --api-tls off.
func (v *validator) plainAPI() {
	c := v.c
	host, _, msg := splitAddr(c.APIAddr)
	exposed := msg == "" && !loopback(host) && !c.Dev // --dev refuses the address anyway
	switch certified := c.APITLSCert+c.APITLSKey != ""; {
	case c.APITLS == "off" && certified:
		v.add("--api-tls off", "cannot be used with --api-tls-cert: keep one of them")
	case c.APITLS == "cert" && exposed && !certified && len(c.TrustedProxy) == 0:
		v.add("--api-addr", "%s is not a loopback address, so the API needs TLS: set --api-tls auto (with --auto-tls) or --api-tls-cert and --api-tls-key, "+
			"or list the proxy that terminates TLS in --trusted-proxy. To send API keys over this network in clear text, set --api-tls off", model.Shorten(c.APIAddr, maxQuoted))
	}
}

// hasPeers reports whether another node can be involved.
func (v *validator) hasPeers() bool {
	if len(v.c.Join) > 0 {
		return true
	}
	for _, a := range []string{v.c.PeerAddr, v.c.PeerAdvertise} {
		if host, _, msg := splitAddr(a); a != "" && msg == "" && !loopback(host) {
			return true
		}
	}
	return false
}

func (v *validator) limits() {
	c := v.c
	if c.ElectionTimeout < c.HeartbeatTimeout {
		v.add("--election-timeout", "(%s) must not be below --heartbeat-timeout (%s)", c.ElectionTimeout, c.HeartbeatTimeout)
	}
	if c.LeaseTTL < c.HeartbeatTimeout {
		v.add("--lease-ttl", "(%s) must not be below --heartbeat-timeout (%s)", c.LeaseTTL, c.HeartbeatTimeout)
	}
	if c.MaxBodyBytes < c.MaxEventBytes {
		v.add("--max-body-bytes", "(%s) must not be below --max-event-bytes (%s)", c.MaxBodyBytes, c.MaxEventBytes)
	}
}

// network reads one entry of a list of networks.
func (v *validator) network(name, text string) (netip.Prefix, bool) {
	p, err := netip.ParsePrefix(text)
	switch {
	case err != nil:
		v.add(name, "must be a network such as 10.1.0.0/16, is %q", model.Shorten(text, maxQuoted))
	case p != p.Masked():
		v.add(name, "has bits set beyond its mask: write %s as %s", p, p.Masked())
	default:
		return p, true
	}
	return p, false
}

func (v *validator) proxies() {
	for _, n := range v.c.TrustedProxy {
		p, ok := v.network("--trusted-proxy", n)
		switch {
		case !ok:
		case p.Bits() == 0:
			v.add("--trusted-proxy", "must not be %s, because anybody could then claim any address: list the networks of your proxies", p)
		case p.Addr().Is4In6():
			v.add("--trusted-proxy", "must be written as an IPv4 network, such as 10.1.0.0/16, is %s", p)
		}
	}
}

// origins checks that browsers write the origins as they stand there: they are compared as texts.
func (v *validator) origins() {
	for _, o := range v.c.CORSOrigin {
		u, err := url.Parse(o)
		switch {
		case o == "*":
		case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.Contains(u.Host, "*"):
			v.add("--cors-origin", "must be an origin such as https://app.example.com, or * for every origin, is %q", model.Shorten(o, maxQuoted))
		case strings.ContainsFunc(u.Host, func(r rune) bool { return r > unicode.MaxASCII }):
			v.add("--cors-origin", "must have its host as browsers send it, in ASCII (xn--…), is %q", model.Shorten(o, maxQuoted))
		default:
			port := map[string]string{"http": ":80", "https": ":443"}[u.Scheme] // which they leave out
			if sent := u.Scheme + "://" + strings.TrimSuffix(strings.ToLower(u.Host), port); o != sent {
				v.add("--cors-origin", "must match what browsers send: write %q as %s", model.Shorten(o, maxQuoted), sent)
			}
		}
	}
}

func (v *validator) egress() {
	for _, n := range v.c.EgressAllow {
		v.network("--egress-allow", n)
	}
	h := strings.ToLower(v.c.HMACHeader)
	if h != "" && !headerPattern.MatchString(h) {
		v.add("--hmac-header", "must be the name of an HTTP header, 1 to 64 characters")
		return
	}
	if h == "authorization" || model.ReservedHeader(h) {
		v.add("--hmac-header", "must not be %s: belfry sets it itself", v.c.HMACHeader)
	}
}
