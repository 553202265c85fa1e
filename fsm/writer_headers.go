package fsm

import (
	"context"
	"maps"

	"example.com/belfry/fsm/model"
)

// sealProfile seals the signing secret and the secret headers of a new profile; path is where it is in the request.
//
// INV fsm-secret-headers-sealed: no value of a secret header is proposed in the clear.
func (w *Writer) sealProfile(ctx context.Context, p model.Profile, path string) (_ model.Profile, err error) {
	if p.SigningSecret, err = w.sealSigning(ctx, p.Account, p.ID, p.SigningSecret); err != nil {
		return p, err
	}
	p.SealedHeaders = nil
	if len(p.UnsealedHeaders()) == 0 {
		return p, nil
	}
	if err := w.owner(ctx, p.Account); err != nil {
		return p, err
	}
	return w.sealHeaders(p, model.Profile{}, path)
}

// sealProfilePatch seals the signing secret and the secret headers of a change.
func (w *Writer) sealProfilePatch(ctx context.Context, account, id string, c model.ProfilePatch) (model.ProfilePatch, error) {
	c, err := w.sealSigningPatch(ctx, account, id, c)
	if err != nil {
		return c, err
	}
	c.SealedHeaders = nil
	p := model.Profile{Account: account, ID: id, Headers: c.Headers.Value}
	if len(p.UnsealedHeaders()) == 0 {
		return c, nil
	}
	old, err := find(ctx, w, func() (model.Profile, error) { return w.o.Store.Profile(account, id) })
	if err != nil {
		return c, err
	}
	p, err = w.sealHeaders(p, old, "")
	c.Headers.Value, c.SealedHeaders = p.Headers, p.SealedHeaders
	return c, err
}

// sealHeaders checks the headers of p, whose values Apply cannot see, and seals the secret ones.
// The mask stands for the value that old has. A value that stays keeps its envelope, by which the
// audit log knows that it is the same.
func (w *Writer) sealHeaders(p, old model.Profile, path string) (model.Profile, error) {
	var v model.Violations
	model.ValidateHeaders(p.Headers, path, &v)
	if err := v.Err(); err != nil {
		return p, err
	}
	had, names := w.opened(old).Headers, p.UnsealedHeaders()
	p.Headers, p.SealedHeaders = maps.Clone(p.Headers), make(map[string]model.Sealed, len(names))
	for _, name := range names {
		value := p.Headers[name]
		if value == model.SecretMask {
			stored, ok := had[name]
			if !ok {
				return p, model.Invalid(at(path, "headers."+name), model.MsgMaskedHeader)
			}
			value = stored
		}
		sealed, ok := old.SealedHeaders[name]
		if !ok || value != had[name] {
			var err error
			if sealed, err = w.o.Sealer.Seal(p.Account, model.EntityProfile, p.ID, model.HeaderField(name), model.NewSecret(value)); err != nil {
				return p, sealError(err)
			}
		}
		p.Headers[name], p.SealedHeaders[name] = model.SecretMask, sealed
	}
	return p, nil
}

// opened is a profile as clients know it, to compare it. What cannot be decrypted stays the mask,
// so that it can be kept or removed.
func (w *Writer) opened(p model.Profile) model.Profile {
	p, _ = p.Opened(w.o.Sealer.Open)
	return p
}
