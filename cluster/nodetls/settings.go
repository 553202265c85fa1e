package nodetls

import (
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"example.com/belfry/cluster/transport"
	"example.com/belfry/fsm/model"
)

// Settings are the settings of a node that concern its certificates.
type Settings struct {
	NodeID, DataDir string
	// PeerAddress and APIAddress are the addresses that the node advertises. Addresses are all
	// that it binds or advertises.
	PeerAddress, APIAddress string
	Addresses               []string

	// PeerCert, PeerKey and PeerCA are the operator's files for the peer port, and APICert and
	// APIKey the files for the API. Without them, and without AutoTLS, a port uses plaintext.
	PeerCert, PeerKey, PeerCA string
	APICert, APIKey           string

	// AutoTLS says that the cluster issues the node's certificate. A node without one exchanges
	// JoinToken for it, or creates a CA if Bootstrap is set.
	AutoTLS, Bootstrap bool
	JoinToken          model.Secret
	// OwnCertificate is the file with that certificate. The other files of AutoTLS lie beside it.
	OwnCertificate string
	// MasterKeyFile holds the keys that decrypt the cluster's CA.
	MasterKeyFile string
}

// PeerTLS returns the files of the peer port, or nil if peers use plaintext.
func (s Settings) PeerTLS() *transport.TLS {
	if s.AutoTLS {
		return &transport.TLS{CertFile: s.OwnCertificate, KeyFile: s.OwnCertificate, CAFile: filepath.Join(s.ownDir(), caFile), ServerName: peerName}
	}
	if s.PeerCert == "" {
		return nil
	}
	return &transport.TLS{CertFile: s.PeerCert, KeyFile: s.PeerKey, CAFile: s.PeerCA}
}

func (s Settings) ownDir() string { return filepath.Dir(s.OwnCertificate) }

// peerHost is the name or address that peers dial and the certificate must carry.
func (s Settings) peerHost() string {
	if s.AutoTLS {
		return peerName
	}
	host, _, err := net.SplitHostPort(s.PeerAddress)
	if err != nil {
		return s.PeerAddress
	}
	return host
}

// configuredHosts returns the names and addresses in the settings, which API clients may use.
func (s Settings) configuredHosts() []string {
	hosts := []string{"localhost", "127.0.0.1", "::1"}
	for _, addr := range s.Addresses {
		if host, _, err := net.SplitHostPort(addr); err == nil {
			hosts = addHost(hosts, host)
		}
	}
	return hosts
}

// allHosts returns configuredHosts plus the name and addresses of the machine.
func (s Settings) allHosts() []string {
	names := s.configuredHosts()
	if host, err := os.Hostname(); err == nil {
		names = addHost(names, host)
	}
	addrs, _ := net.InterfaceAddrs() // on failure the names are enough
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok {
			names = addHost(names, n.IP.String())
		}
	}
	return names
}

var hostPattern = regexp.MustCompile(`^[A-Za-z0-9_]([A-Za-z0-9_.-]{0,251}[A-Za-z0-9])?$`)

// addHost adds a host if a certificate can contain it and a client can dial it.
func addHost(hosts []string, host string) []string {
	ip := net.ParseIP(host)
	if ip == nil && !hostPattern.MatchString(host) || ip != nil && (ip.IsUnspecified() || ip.IsLinkLocalUnicast()) || slices.Contains(hosts, host) || len(hosts) == maxNames {
		return hosts
	}
	return append(hosts, host)
}
