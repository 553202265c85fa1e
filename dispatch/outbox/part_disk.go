package outbox

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/go-hclog"
	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/outbox/idfile"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
)

func encodePart(p *part) []byte {
	b := codec.AppendUint([]byte{format}, uint64(p.began)) //nolint:gosec // never negative
	b = codec.AppendUint(b, uint64(p.since))               //nolint:gosec // never negative
	b = codec.AppendUint(b, uint64(p.end))                 //nolint:gosec // never negative
	b = codec.AppendCount(b, p.count)
	return binary.BigEndian.AppendUint64(b, p.sum)
}

func decodePart(k, b []byte) (*part, error) {
	r := codec.NewReader(b)
	if r.Byte() != format || len(k) != 8 {
		return nil, boltrow.ErrChecksum
	}
	p := &part{first: binary.BigEndian.Uint64(k), began: int64(r.Uint()), since: int64(r.Uint()), end: int64(r.Uint())} //nolint:gosec // written from int64
	p.count = r.Int(1 << 62)
	var sum [8]byte
	r.Fixed(sum[:])
	p.sum = binary.BigEndian.Uint64(sum[:])
	return p, r.Done()
}

// createParts creates the buckets that exist from feature level 2 on.
func createParts(tx *bolt.Tx) error {
	_, err := tx.CreateBucketIfNotExists(bucketParts)
	if err == nil {
		_, err = tx.CreateBucketIfNotExists(bucketFiles)
	}
	return err
}

// captureParts adds the changes of the parts to a batch.
func (st *state) captureParts(b *flushBatch, put func(bucket, k, v []byte)) {
	ps := &st.parts
	put(bucketMeta, metaEventIDs, metaValue(uint64(ps.set)))      //nolint:gosec // never negative
	put(bucketMeta, metaCutUntil, metaValue(uint64(ps.cutUntil))) //nolint:gosec // never negative
	for first, p := range ps.dirty {
		if p == nil {
			put(bucketParts, seqKey(first), nil)
		} else {
			put(bucketParts, seqKey(first), encodePart(p))
		}
	}
	clear(ps.dirty)
	for _, m := range ps.files {
		if m.went {
			put(bucketFiles, seqKey(m.file.Number), nil)
		} else {
			put(bucketFiles, seqKey(m.file.Number), seqKey(m.part))
		}
	}
	b.files, ps.files, b.parts = ps.files, nil, true
}

// loadParts reads the parts and opens their files.
func (st *state) loadParts(tx *bolt.Tx, dir string) error {
	if !st.levelTwo() {
		return nil
	}
	for _, b := range [][]byte{bucketParts, bucketFiles} {
		if tx.Bucket(b) == nil {
			return fmt.Errorf("the file has no bucket %q", b)
		}
	}
	meta, ps := tx.Bucket(bucketMeta), &st.parts
	set, err := readMeta(meta, metaEventIDs)
	if err != nil {
		return err
	}
	cut, err := readMeta(meta, metaCutUntil)
	if err != nil {
		return err
	}
	ps.set, ps.cutUntil = int(set), int64(cut) //nolint:gosec // written from an int and an int64
	byFirst := map[uint64]*part{}
	err = boltrow.Each(tx.Bucket(bucketParts), func(k, v []byte) error {
		p, err := decodePart(k, v)
		if err != nil {
			return fmt.Errorf("part %x of the event ids: %w", k, err)
		}
		ps.list = append(ps.list, p)
		ps.count += p.count
		byFirst[p.first] = p
		return nil
	})
	if err != nil {
		return err
	}
	return eachFile(tx, func(number, first uint64) error {
		p := byFirst[first]
		if p == nil {
			return fmt.Errorf("file %d of the event ids belongs to no part: %w", number, boltrow.ErrChecksum)
		}
		f, err := idfile.Open(dir, number)
		if err != nil {
			return err
		}
		p.files = append(p.files, f)
		return nil
	})
}

// eachFile calls f for the files of event ids that the database names.
func eachFile(tx *bolt.Tx, f func(number, part uint64) error) error {
	b := tx.Bucket(bucketFiles)
	if b == nil {
		return nil
	}
	return boltrow.Each(b, func(k, v []byte) error {
		if len(k) != 8 || len(v) != 8 {
			return boltrow.ErrChecksum
		}
		return f(binary.BigEndian.Uint64(k), binary.BigEndian.Uint64(v))
	})
}

func (st *state) closeFiles() {
	for _, p := range st.parts.list {
		for _, f := range p.files {
			_ = f.Release()
		}
	}
}

// idFiles are the files of event ids that the database on disk refers to, by
// number. Guarded by Store.flushMu.
type idFiles map[uint64]*idfile.File

// idFiles returns the files of a state that was just loaded.
func (st *state) idFiles() idFiles {
	fs := idFiles{}
	for _, p := range st.parts.list {
		for _, f := range p.files {
			fs[f.Number] = f
		}
	}
	return fs
}

// committed applies the changes that the last flush made to the database.
func (fs idFiles) committed(moves []fileMove, log hclog.Logger) {
	for _, m := range moves {
		if !m.went {
			fs[m.file.Number] = m.file
			continue
		}
		delete(fs, m.file.Number)
		if err := m.file.Remove(); err != nil {
			log.Warn("cannot delete an unused file of event ids; the next start deletes it", "error", err)
		}
	}
}

// held returns the files that the database refers to as of tx, each with a hold
// on it.
func (fs idFiles) held(tx *bolt.Tx) ([]partFile, error) {
	var out []partFile
	err := eachFile(tx, func(number, part uint64) error {
		f := fs[number]
		if f == nil {
			return fmt.Errorf("file %d of the event ids is not open", number)
		}
		f.Hold()
		out = append(out, partFile{part, f})
		return nil
	})
	if err != nil {
		return nil, errors.Join(err, release(out))
	}
	return out, nil
}

// partFile is a file in a snapshot.
type partFile struct {
	part uint64
	*idfile.File
}

func release(files []partFile) error {
	var errs []error
	for _, f := range files {
		errs = append(errs, f.Release())
	}
	return errors.Join(errs...)
}
