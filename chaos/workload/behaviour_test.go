package workload

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestBehaviour_bombIsWholeEachTime(t *testing.T) {
	t.Parallel()
	for range 2 {
		b, w := behaviour{bomb: true}, httptest.NewRecorder()
		if err := b.answer(t.Context(), w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", nil), func() {}); err != nil {
			t.Fatal(err)
		}
		r, err := gzip.NewReader(w.Body)
		if err != nil {
			t.Fatal(err)
		}
		if n, err := io.Copy(io.Discard, io.LimitReader(r, bombBody+1)); err != nil || n != bombBody {
			t.Errorf("unpacked %d bytes, %v; want %d", n, err, bombBody)
		}
	}
}
