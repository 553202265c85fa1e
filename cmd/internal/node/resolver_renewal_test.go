package node

import (
	"testing"

	"example.com/belfry/fsm/model"
)

// renewedMeanwhile moves the profile and deletes its certificate just before that is read.
type renewedMeanwhile struct{ *fakeConfig }

func (f renewedMeanwhile) Certificate(account, id string) (model.Certificate, error) {
	f.profiles["p"] = model.Profile{ID: "p", URL: "https://hook.test/", CertificateID: "new"}
	delete(f.certs, "old")
	return f.fakeConfig.Certificate(account, id)
}

func TestResolver_renewedMeanwhile(t *testing.T) {
	t.Parallel()
	chain, key := selfSigned(t)
	c := model.Certificate{ID: "new", ChainPEM: chain, Secrets: map[model.SecretField]model.Sealed{model.FieldPrivateKey: key}}
	config := &fakeConfig{
		profiles: map[string]model.Profile{"p": {ID: "p", URL: "https://hook.test/", CertificateID: "old"}},
		certs:    map[string]model.Certificate{"old": {}, "new": c},
	}
	r := &resolver{config: renewedMeanwhile{config}, opener: openAsIs{}, cache: newResolved()}
	if d, err := r.Resolve("a", "p"); err != nil || d.CertificateKey != certificateKey(c) {
		t.Errorf("got %+v, %v; want the new certificate", d, err)
	}
}
