package fsm

import (
	"maps"
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

// The commands of security settings and certificates.
type (
	// CreateSecurity creates a setting whose secrets are sealed already.
	CreateSecurity struct {
		Header
		Security model.Security `json:"security"`
	}
	// UpdateSecurity changes a setting. IfUpdatedIndex, when not 0, is the
	// index of the last change the proposer saw: CodeConflict when it is
	// another one.
	UpdateSecurity struct {
		Header
		Account        string              `json:"account"`
		ID             string              `json:"id"`
		IfUpdatedIndex uint64              `json:"ifUpdatedIndex,omitempty"`
		Patch          model.SecurityPatch `json:"patch"`
	}
	// DeleteSecurity deletes a setting that no profile uses.
	DeleteSecurity struct {
		Header
		Account string `json:"account"`
		ID      string `json:"id"`
	}
	// AuditReveal writes that somebody saw the secrets of a setting.
	AuditReveal struct {
		Header
		Account string `json:"account"`
		ID      string `json:"id"`
	}
	// CreateCertificate creates a certificate whose key is sealed already.
	CreateCertificate struct {
		Header
		Certificate model.Certificate `json:"certificate"`
	}
	// DeleteCertificate deletes a certificate that no profile uses.
	DeleteCertificate struct {
		Header
		Account string `json:"account"`
		ID      string `json:"id"`
	}
)

func (CreateSecurity) tag() tag    { return tagCreateSecurity }
func (UpdateSecurity) tag() tag    { return tagUpdateSecurity }
func (DeleteSecurity) tag() tag    { return tagDeleteSecurity }
func (AuditReveal) tag() tag       { return tagAuditReveal }
func (CreateCertificate) tag() tag { return tagCreateCertificate }
func (DeleteCertificate) tag() tag { return tagDeleteCertificate }

func (c CreateSecurity) record() (account, action, object string) {
	return c.Security.Account, "security.create", c.Security.ID
}

func (c UpdateSecurity) record() (account, action, object string) {
	return c.Account, "security.update", c.ID
}

func (c DeleteSecurity) record() (account, action, object string) {
	return c.Account, "security.delete", c.ID
}

func (c AuditReveal) record() (account, action, object string) {
	return c.Account, "security.reveal", c.ID
}

func (c CreateCertificate) record() (account, action, object string) {
	return c.Certificate.Account, "certificate.create", c.Certificate.ID
}

func (c DeleteCertificate) record() (account, action, object string) {
	return c.Account, "certificate.delete", c.ID
}

func (c CreateSecurity) apply(t *txn) (any, error) {
	if err := t.account(c.Security.Account); err != nil {
		return nil, err
	}
	var v model.Violations
	model.ValidateSecurity(c.Security, nil, "", &v)
	if err := v.Err(); err != nil {
		return nil, err
	}
	if err := t.checkNewSecurity(c.Security, ""); err != nil {
		return nil, err
	}
	insert(t, securities, &c.Security)
	return model.Refs{SecurityID: c.Security.ID}, nil
}

func (t *txn) checkNewSecurity(s model.Security, path string) error {
	if securities.has(t.tx, securities.key(&s)) {
		return &model.Error{Code: model.CodeExists, Field: at(path, "authId"), Message: "authentication settings with this id already exist: to reuse them, send only their id"}
	}
	return t.room(s.Account, model.QuotaSecurity, at(path, "authId"))
}

func (c UpdateSecurity) apply(t *txn) (any, error) {
	old, err := target(t, securities, c.Account, c.ID)
	if err != nil {
		return nil, err
	}
	if err := t.checkAllAccountsSecurity(old); err != nil {
		return nil, err
	}
	if c.IfUpdatedIndex != 0 && c.IfUpdatedIndex != old.UpdatedIndex {
		return nil, model.Errorf(model.CodeConflict, "the authentication setting %s was changed by another request", c.ID)
	}
	var v model.Violations
	s := patchSecurity(old, c.Patch, &v)
	model.ValidateSecurity(s, nil, "", &v)
	if err := v.Err(); err != nil {
		return nil, err
	}
	// A node of an earlier version proposes any method, and refuses those that it does not know here.
	if err := allowsClientAuth(t.level(), s.ClientAuthMethod, ""); err != nil {
		return nil, err
	}
	if err := t.rebinds(old, s, c); err != nil {
		return nil, err
	}
	if err := t.leavesHeaders(old, s); err != nil {
		return nil, err
	}
	if _, other := c.Patch.Sealed[model.FieldRefreshToken]; other && s.GrantType == model.GrantRefreshToken && t.level() >= model.LevelTwo {
		s.Renewing, s.RefreshIndex = "", t.index // who uses the old one does not use this
	}
	given(&s, c.Patch)
	t.asks(old, s)
	update(t, securities, &s, old.Meta)
	return model.Refs{SecurityID: s.ID}, nil
}

func patchSecurity(s model.Security, c model.SecurityPatch, v *model.Violations) model.Security {
	if c.Type.Set && !c.Type.Null && c.Type.Value != s.Type {
		// Nothing of the old type stays: the new credentials must be complete.
		s = model.Security{Account: s.Account, ID: s.ID, Hosts: s.Hosts, Meta: s.Meta}
	}
	c.ApplyFields(&s)
	s.Secrets = maps.Clone(s.Secrets)
	if s.Secrets == nil {
		s.Secrets = map[model.SecretField]model.Sealed{}
	}
	if c.PreviousUntilMs.Set {
		s.PreviousUntil = time.Time{}
		if c.PreviousUntilMs.Null {
			delete(s.Secrets, model.FieldPreviousSecretKey)
		} else {
			s.PreviousUntil = time.UnixMilli(c.PreviousUntilMs.Value).UTC()
		}
	}
	if c.Headers.Set {
		maps.DeleteFunc(s.Secrets, func(f model.SecretField, _ model.Sealed) bool {
			name, isHeader := f.HeaderName()
			return isHeader && !slices.Contains(c.Headers.Value, name)
		})
	}
	for f, x := range c.Sealed {
		if x.Null || len(x.Value) == 0 {
			delete(s.Secrets, f)
		} else {
			s.Secrets[f] = x.Value
		}
	}
	for _, name := range c.Headers.Value {
		if _, ok := s.Secrets[model.HeaderField(name)]; !ok {
			v.Add("credentials.headers", "every header must have a value")
			break
		}
	}
	if len(s.Secrets[model.FieldPreviousSecretKey]) == 0 {
		s.PreviousUntil = time.Time{}
	}
	s.DropForeign()
	return s
}

func (c DeleteSecurity) apply(t *txn) (any, error) {
	s, err := target(t, securities, c.Account, c.ID)
	if err != nil {
		return nil, err
	}
	if err := t.unused(refSecurity, s.Account, s.ID, "profile"); err != nil {
		return nil, err
	}
	remove(t, securities, &s)
	return model.Refs{SecurityID: s.ID}, nil
}

func (c AuditReveal) apply(t *txn) (any, error) {
	if !securities.has(t.tx, key(c.Account, c.ID)) {
		return nil, notFound("authentication setting", c.ID)
	}
	return nil, nil
}

func (c CreateCertificate) apply(t *txn) (any, error) {
	x := c.Certificate
	if err := t.account(x.Account); err != nil {
		return nil, err
	}
	msg := model.CheckID(x.ID)
	if x.ID == "status" || x.ID == "test" {
		msg = "must not be status or test, which are paths of the API"
	}
	switch {
	case msg != "":
		return nil, model.Invalid("certificateId", "%s", msg)
	case len(x.ChainPEM) == 0 || len(x.Secrets[model.FieldPrivateKey]) == 0:
		return nil, model.Invalid("certificateContent", "must contain a certificate and its private key")
	case certificates.has(t.tx, certificates.key(&x)):
		return nil, &model.Error{Code: model.CodeExists, Field: "certificateId", Message: "a certificate with this id already exists"}
	}
	if err := t.room(x.Account, model.QuotaCertificates, "certificateId"); err != nil {
		return nil, err
	}
	insert(t, certificates, &x)
	return x.Meta, nil
}

func (c DeleteCertificate) apply(t *txn) (any, error) {
	x, err := target(t, certificates, c.Account, c.ID)
	if err != nil {
		return nil, err
	}
	if err := t.unused(refCertificate, x.Account, x.ID, "profile"); err != nil {
		return nil, err
	}
	remove(t, certificates, &x)
	return nil, nil
}
