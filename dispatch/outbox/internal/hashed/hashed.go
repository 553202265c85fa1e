// Package hashed reads and hashes the streams of the outbox's snapshots and digests.
package hashed

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
)

// Reader reads a stream that ends with the SHA-256 of everything before it.
type Reader struct {
	r   *bufio.Reader
	sum hash.Hash
}

// NewReader returns a Reader that buffers r.
func NewReader(r io.Reader) *Reader {
	return &Reader{r: bufio.NewReaderSize(r, 64<<10), sum: sha256.New()}
}

// Read implements io.Reader.
func (h *Reader) Read(p []byte) (int, error) {
	n, err := h.r.Read(p)
	h.sum.Write(p[:n])
	return n, err
}

// ReadByte implements io.ByteReader.
func (h *Reader) ReadByte() (byte, error) {
	b, err := h.r.ReadByte()
	if err == nil {
		h.sum.Write([]byte{b})
	}
	return b, err
}

// Field reads a length, which must not exceed limit, and as many bytes.
func (h *Reader) Field(limit uint32) ([]byte, error) {
	n, err := binary.ReadUvarint(h)
	if err != nil {
		return nil, err
	}
	if n > uint64(limit) {
		return nil, fmt.Errorf("a field has %d bytes, at most %d are allowed", n, limit)
	}
	var b bytes.Buffer
	if _, err := io.CopyN(&b, h, int64(n)); err != nil { //nolint:gosec // bounded by limit
		return nil, err
	}
	return b.Bytes(), nil
}

// Intact reads the rest of the stream, and reports whether that is the checksum of what was read before.
func (h *Reader) Intact() bool {
	got := make([]byte, sha256.Size)
	if _, err := io.ReadFull(h.r, got); err != nil || !bytes.Equal(got, h.sum.Sum(nil)) {
		return false
	}
	_, err := h.r.ReadByte()
	return errors.Is(err, io.EOF)
}

// Until returns a SHA-256 that refuses input once ctx has ended, with the cause.
func Until(ctx context.Context) hash.Hash { return ctxHash{ctx, sha256.New()} }

type ctxHash struct {
	ctx context.Context //nolint:containedctx // io.Writer takes none
	hash.Hash
}

// Write implements io.Writer.
func (h ctxHash) Write(p []byte) (int, error) {
	if h.ctx.Err() != nil {
		return 0, context.Cause(h.ctx)
	}
	return h.Hash.Write(p)
}
