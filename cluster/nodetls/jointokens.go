package nodetls

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"regexp"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

var nodeIDPattern = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

// Cluster is what JoinTokens needs of a cluster.Node.
type Cluster interface {
	Now() time.Time
	PeerAddr() string
	Members() []cluster.Member
}

// JoinTokens creates join tokens, and admits the nodes that present one.
type JoinTokens struct {
	NodeID  string
	AutoTLS bool
	Store   Store
	Writer  Writer
	Sealer  Sealer
	Cluster Cluster
	// MasterKeys returns the content of the master key file, which an admitted node receives.
	MasterKeys func() []byte
	// CheckToken is the rule by which the state machine accepts a token, and ErrNoTokens its
	// refusal in a cluster without a CA.
	CheckToken  func(token model.JoinToken, hash, nodeKey []byte, now time.Time) error
	ErrNoTokens error
	Logger      hclog.Logger
}

// Admit returns a certificate, the master keys and the members' addresses to a node with a
// valid token. That node then joins like any other.
//
// INV node-token-first: nothing is proposed, signed or disclosed for a caller without a valid token.
func (j JoinTokens) Admit(ctx context.Context, request []byte) ([]byte, error) {
	var q enrollRequest
	if err := json.Unmarshal(request, &q); err != nil || !nodeIDPattern.MatchString(q.NodeID) {
		return nil, model.Errorf(model.CodeInvalid, "the join request cannot be read: start both nodes with the same version of belfry")
	}
	hash := hashSecret(model.NewSecret(string(q.Secret)))
	known, err := j.Store.JoinTokens()
	if err != nil {
		return nil, err
	}
	token := model.JoinToken{ID: joinTokenID(hash)}
	if i := slices.IndexFunc(known, func(t model.JoinToken) bool { return t.ID == token.ID }); i >= 0 {
		token = known[i]
	}
	var key []byte
	if r, err := x509.ParseCertificateRequest(q.Request); err == nil {
		sum := sha256.Sum256(r.RawSubjectPublicKeyInfo)
		key = sum[:]
	}
	if err := j.CheckToken(token, hash, key, j.Cluster.Now()); err != nil {
		return nil, err
	}
	a, err := openCA(j.Store, j.Sealer)
	if err != nil {
		return nil, err
	}
	cert, err := a.Issue(q.Request, j.Cluster.Now())
	if err != nil {
		return nil, err
	}
	by := model.Actor{Name: job.System.Name, From: "node " + j.NodeID, RequestID: "join"}
	if err := j.Writer.UseJoinToken(ctx, by, token.ID, hash, q.NodeID, key); err != nil {
		return nil, err
	}
	j.Logger.Info("admitted a node with a join token", "node", q.NodeID, "token", token.ID)
	return json.Marshal(enrollResponse{Certificate: cert, Authority: a.Certificate.Raw, MasterKeys: j.MasterKeys(), Members: j.peerAddresses()})
}

// peerAddresses returns those of the live members, this node's first.
func (j JoinTokens) peerAddresses() []string {
	addrs := []string{j.Cluster.PeerAddr()}
	for _, m := range j.Cluster.Members() {
		if m.Live && m.PeerAddress != "" && !slices.Contains(addrs, m.PeerAddress) {
			addrs = append(addrs, m.PeerAddress)
		}
	}
	return addrs
}

// joinTokenID names a token by a part of the hash of its secret.
func joinTokenID(hash []byte) string { return hex.EncodeToString(hash[:5]) }

// CreateJoinToken makes a token for one node.
func (j JoinTokens) CreateJoinToken(ctx context.Context, by model.Actor) (model.JoinToken, model.Secret, error) {
	a, err := j.Store.Authority()
	if model.CodeOf(err) == model.CodeNotFound || err == nil && !j.AutoTLS {
		return model.JoinToken{}, model.Secret{}, j.ErrNoTokens
	}
	if err != nil {
		return model.JoinToken{}, model.Secret{}, err
	}
	t := newToken(pin(a.Certificate), j.peerAddresses())
	hash := hashSecret(t.Secret())
	made, err := j.Writer.CreateJoinToken(ctx, by, joinTokenID(hash), hash)
	return made, t.Encode(), err
}

// JoinTokens lists the tokens, the newest first.
func (j JoinTokens) JoinTokens() ([]model.JoinToken, error) { return j.Store.JoinTokens() }

// RevokeJoinToken revokes a token.
func (j JoinTokens) RevokeJoinToken(ctx context.Context, by model.Actor, id string) error {
	return j.Writer.RevokeJoinToken(ctx, by, id)
}

// Authority returns the certificate of the cluster's CA, in PEM form.
func (j JoinTokens) Authority() (string, error) {
	a, err := j.Store.Authority()
	return string(encodePEM("CERTIFICATE", a.Certificate)), err
}
