package fsm

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// Releases 0.1 and 0.2 stored the secret headers of profiles in plain text, and release 0.1 also copied
// them into audit records. This file seals and masks them.

// Limits of one SealHeaders, and of the look that finds its rows.
const (
	maxSealedRows  = 250
	maxSealedBytes = 1 << 20 // of the rows; the last one may go beyond it
	maxLookedRows  = 10_000
)

type (
	// SealHeaders takes values of secret headers out of what was stored below feature level
	// three, which it needs. Nobody sees a difference, so versions and times stay, and it leaves no
	// audit record.
	SealHeaders struct {
		Header
		Profiles []SealedProfile `json:"profiles,omitempty"`
		// Records are the keys of audit records that have such values.
		Records [][]byte `json:"records,omitempty"`
	}
	// SealedProfile has the envelopes of a profile's secret headers. They are left out if it
	// no longer has that UpdatedIndex.
	SealedProfile struct {
		Account      string                  `json:"account"`
		ID           string                  `json:"id"`
		UpdatedIndex uint64                  `json:"updatedIndex"`
		Headers      map[string]model.Sealed `json:"headers"`
	}
)

func (SealHeaders) tag() tag { return tagSealHeaders }

func (SealHeaders) record() (account, action, object string) { return "", "", "" }

// apply answers how many profiles it has left out.
func (c SealHeaders) apply(t *txn) (any, error) {
	if len(c.Profiles)+len(c.Records) > maxSealedRows {
		return nil, model.Errorf(model.CodeLimit, "one command seals the headers in at most %d rows", maxSealedRows)
	}
	missed := 0
	for _, x := range c.Profiles {
		p, ok := profiles.get(t.tx, key(x.Account, x.ID))
		if !ok || p.UpdatedIndex != x.UpdatedIndex {
			missed++
			continue
		}
		p.SealedHeaders = x.Headers
		for _, name := range slices.Sorted(maps.Keys(p.Headers)) {
			if _, ok := x.Headers[name]; ok {
				p.Headers[name] = model.SecretMask
			}
		}
		t.put(bProfile, profiles.key(&p), encodeRow(p))
	}
	for _, k := range c.Records {
		if r, had := maskedRecord(t.tx.Bucket(bAudit).Get(k)); had {
			t.put(bAudit, k, encodeRow(r))
		}
	}
	return missed, nil
}

// maskedRecord is an audit record without the values of secret headers, if it has any.
func maskedRecord(row []byte) (r model.AuditRecord, had bool) {
	if !bytes.Contains(row, []byte(`"member":"headers"`)) {
		return r, false
	}
	r = decodeRow[model.AuditRecord](bAudit, row)
	stored := slices.Clone(r.Changes)
	maskChanges(r.Changes)
	return r, !slices.Equal(stored, r.Changes)
}

// SealStoredHeaders seals the secret headers that profiles have in the clear.
// It returns in how many profiles it did, and how many are left: they were changed
// meanwhile, or the data key of their account cannot be decrypted.
func (w *Writer) SealStoredHeaders(ctx context.Context) (sealed, left int, err error) {
	var todo []model.Profile
	err = w.inBatches(ctx, bProfile, func(_, row []byte) bool {
		if !bytes.Contains(row, []byte(`"headers":`)) {
			return false
		}
		p := decodeRow[model.Profile](bProfile, row)
		if len(p.UnsealedHeaders()) == 0 {
			return false
		}
		todo = append(todo, p)
		return true
	}, func(c SealHeaders) error {
		for _, p := range todo {
			x, err := w.sealedProfile(p)
			if err != nil {
				left++
				continue
			}
			c.Profiles = append(c.Profiles, x)
		}
		todo = nil
		if len(c.Profiles) == 0 {
			return nil
		}
		missed, err := ask[int](ctx, w, c)
		if err == nil {
			sealed, left = sealed+len(c.Profiles)-missed, left+missed
		}
		return err
	})
	return sealed, left, err
}

func (w *Writer) sealedProfile(p model.Profile) (x SealedProfile, err error) {
	x = SealedProfile{Account: p.Account, ID: p.ID, UpdatedIndex: p.UpdatedIndex, Headers: map[string]model.Sealed{}}
	maps.Copy(x.Headers, p.SealedHeaders)
	for _, name := range p.UnsealedHeaders() {
		if x.Headers[name], err = w.o.Sealer.Seal(p.Account, model.EntityProfile, p.ID, model.HeaderField(name), model.NewSecret(p.Headers[name])); err != nil {
			return x, err
		}
	}
	return x, nil
}

// MaskStoredHeaders masks the values of secret headers in audit records from below feature level
// two.
func (w *Writer) MaskStoredHeaders(ctx context.Context) error {
	var todo [][]byte
	return w.inBatches(ctx, bAudit, func(k, row []byte) bool {
		_, had := maskedRecord(row)
		if had {
			todo = append(todo, bytes.Clone(k))
		}
		return had
	}, func(c SealHeaders) error {
		c.Records, todo = todo, nil
		return w.propose(ctx, c, nil)
	})
}

// inBatches offers the rows of a bucket to take, in short transactions, and calls finish with an
// empty command whenever it has taken enough for one.
func (w *Writer) inBatches(ctx context.Context, bucket []byte, take func(k, row []byte) bool, finish func(SealHeaders) error) error {
	for from := []byte{}; from != nil && ctx.Err() == nil; {
		taken, size := 0, 0
		err := w.o.Store.view(func(tx *bbolt.Tx) error {
			c := tx.Bucket(bucket).Cursor()
			k, row := c.Seek(from)
			for n := 0; k != nil && n < maxLookedRows && taken < maxSealedRows && size < maxSealedBytes; n++ {
				if take(k, row) {
					taken, size = taken+1, size+len(row)
				}
				k, row = c.Next()
			}
			from = bytes.Clone(k)
			return nil
		})
		if err == nil && taken > 0 {
			err = finish(SealHeaders{Header: w.head(model.Actor{Name: model.SystemActor})})
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}
