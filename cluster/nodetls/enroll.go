package nodetls

import (
	"context"
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster/transport"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// enrollTries is how many times a node calls all members that its token names, with
	// enrollPause in between. A member that does not know the token may be lagging, but
	// not for longer than unknownTries.
	enrollTries  = 10
	unknownTries = 3
	enrollPause  = time.Second
)

type (
	// enrollRequest is what a node with a token sends.
	enrollRequest struct {
		NodeID  string `json:"nodeId"`
		Secret  []byte `json:"secret"`
		Request []byte `json:"request"` // for a certificate, PKCS#10
	}
	// enrollResponse is what it receives.
	enrollResponse struct {
		Certificate []byte   `json:"certificate"`
		Authority   []byte   `json:"authority"`
		MasterKeys  []byte   `json:"masterKeys"` // a ring
		Members     []string `json:"members"`    // peer addresses
	}
)

// enroll gets the certificate of this node and the master keys in exchange for its token.
// Its errors continue a sentence that begins with "--join-token".
func (f autoFiles) enroll(ctx context.Context, saveMasterKeys func([]byte) error, log hclog.Logger) error {
	token, err := ParseToken(f.JoinToken)
	if err != nil {
		return err
	}
	key, err := f.joinKey()
	if err != nil {
		return err
	}
	csr, err := NewRequest(f.NodeID, f.allHosts(), key)
	if err != nil {
		return err
	}
	request, err := json.Marshal(enrollRequest{NodeID: f.NodeID, Secret: []byte(token.Secret().Reveal()), Request: csr})
	if err != nil {
		return err
	}
	response, err := askMembers(ctx, token, request)
	if err != nil {
		return err
	}
	var e enrollResponse
	if err := json.Unmarshal(response, &e); err != nil {
		return errors.New("is valid, but the cluster's response cannot be read: start this node with the same version of belfry as the others")
	}
	if err := f.save(e, key, saveMasterKeys); err != nil {
		return err
	}
	log.Info("the cluster has accepted the join token, which is no longer needed", "members", strings.Join(e.Members, ","))
	return removeAll(f.path(caKeyFile), f.path(joinKeyFile))
}

// joinKey returns the key of an earlier request, or a new one.
func (f autoFiles) joinKey() (*ecdsa.PrivateKey, error) {
	if b, err := os.ReadFile(f.path(joinKeyFile)); err == nil {
		if block, _ := pem.Decode(b); block != nil {
			if k, err := x509.ParsePKCS8PrivateKey(block.Bytes); err == nil {
				if key, ok := k.(*ecdsa.PrivateKey); ok {
					return key, nil
				}
			}
		}
	}
	key, err := NewKey()
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return key, datafile.Write(f.path(joinKeyFile), encodePEM("PRIVATE KEY", der))
}

// askMembers calls the members that the token names, in turn, until one accepts it or
// a retry cannot help.
func askMembers(ctx context.Context, token Token, request []byte) ([]byte, error) {
	var reasons []string
	for try := range enrollTries {
		if try > 0 && !job.Sleep(ctx, enrollPause) {
			return nil, context.Cause(ctx)
		}
		reasons = nil
		final := true
		for _, addr := range token.Addresses {
			response, err := transport.AskPinned(ctx, transport.TCP{}, addr, token.Authority, request)
			if err == nil {
				return response, nil
			}
			code := model.CodeOf(err)
			if code == model.CodeConflict && !errors.Is(err, transport.ErrStranger) || code == model.CodeInvalid {
				return nil, fmt.Errorf("was rejected by %s: %w", addr, err) // the rejection comes from a member
			}
			final = final && (code == model.CodeConflict || code == model.CodeNotFound && try+1 >= unknownTries)
			reasons = append(reasons, addr+": "+err.Error())
		}
		if final {
			break
		}
	}
	return nil, fmt.Errorf("was not accepted by any of the nodes that it lists: %s", strings.Join(reasons, "; "))
}

// save writes the response to files. The node belongs to the cluster once all of them exist.
func (f autoFiles) save(e enrollResponse, key *ecdsa.PrivateKey, saveMasterKeys func([]byte) error) error {
	if err := removeAll(f.OwnCertificate); err != nil { // from a CA that no cluster uses
		return err
	}
	if err := saveMasterKeys(e.MasterKeys); err != nil {
		return err
	}
	if err := datafile.Write(f.path(membersFile), []byte(strings.Join(e.Members, "\n")+"\n")); err != nil {
		return err
	}
	return f.write(key, e.Certificate, e.Authority)
}

func removeAll(paths ...string) error {
	for _, p := range paths {
		if err := os.Remove(p); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
