package node

import (
	"context"

	"example.com/belfry/api/client"
	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cluster/transport"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// openCertificates loads the certificates of the peer port and the API.
func (n *Node) openCertificates() (err error) {
	if n.cfg.AutoTLS && n.keys.Ring() != nil {
		if err := n.renewer().RenewAtStart(); err != nil {
			return err
		}
	}
	if n.certificates, err = nodetls.Load(nodetls.Options{
		Settings: tlsSettings(n.cfg), Reloader: &n.reloader, Logger: n.log, Registerer: n.reg,
		UseForPeers: func(c *transport.Credentials) { n.cluster.UseCredentials(c) }, // the cluster is opened later
	}); err != nil {
		return err
	}
	n.apiTLS.use(n.certificates)
	n.run("certificate expiry", n.certificates.Run)
	return nil
}

func (n *Node) renewer() nodetls.Renewer {
	return nodetls.Renewer{Settings: tlsSettings(n.cfg), Store: n.store, Sealer: n.keys.Sealer(), Certificates: n.certificates, Now: n.time.Now, Logger: n.log}
}

// startRenewer stores the CA in a new cluster, and keeps the certificate of --auto-tls renewed.
func (n *Node) startRenewer(ctx context.Context) error {
	if !n.cfg.AutoTLS {
		return nil
	}
	r := n.renewer()
	ctx, cancel := context.WithTimeout(ctx, bootstrapTimeout)
	defer cancel()
	if err := r.StoreCA(ctx, n.writer, n.upToDate); err != nil {
		return err
	}
	r.Renew(ctx) // before Start returns: a restored cluster has a different CA
	n.run("certificate renewal", r.Run)
	return nil
}

func (n *Node) joinTokens() nodetls.JoinTokens {
	return nodetls.JoinTokens{
		NodeID: n.cfg.NodeID, AutoTLS: n.cfg.AutoTLS, Store: n.store, Writer: n.writer, Sealer: n.keys.Sealer(), Cluster: n.cluster,
		MasterKeys: func() []byte { return n.keys.Ring().Bytes() }, CheckToken: fsm.CheckJoinToken, ErrNoTokens: fsm.ErrNoTokens, Logger: n.log,
	}
}

// admit serves nodes with a join token. The peer port is open before the parts that this needs.
func (n *Node) admit(ctx context.Context, request []byte) ([]byte, error) {
	if !n.begun.Load() {
		return nil, model.Errorf(model.CodeUnavailable, "that node is still starting")
	}
	return n.joinTokens().Admit(ctx, request)
}

// certificateHealth says when this node's certificates expire.
func (n *Node) certificateHealth() (health []client.CertificateHealth) {
	for _, h := range n.certificates.Health() {
		health = append(health, client.CertificateHealth(h))
	}
	return health
}
