package keyring

import (
	"context"
	"errors"
	"testing"
)

func TestFetchDevKey_asksUntilSomebodyAnswers(t *testing.T) {
	t.Parallel()
	calls := 0
	c := callerFunc(func(_ context.Context, nodeID, method string) ([]byte, error) {
		calls++
		if nodeID != "n1" || method != MethodDevKey {
			t.Errorf("called %s of %s", method, nodeID)
		}
		if calls < 3 {
			return nil, errors.New("not yet")
		}
		return []byte("ring"), nil
	})
	b, err := fetchDevKey(t.Context(), c, func() (string, bool) { return "n1", true })
	if err != nil || string(b) != "ring" || calls != 3 {
		t.Errorf("fetchDevKey = %q, %v after %d calls; want the ring at the third", b, err, calls)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := fetchDevKey(ctx, c, func() (string, bool) { return "", false }); !errors.Is(err, context.Canceled) {
		t.Errorf("without a leader and with a cancelled context: %v", err)
	}
}

type callerFunc func(ctx context.Context, nodeID, method string) ([]byte, error)

func (f callerFunc) Call(ctx context.Context, nodeID, method string, _ []byte) ([]byte, error) {
	return f(ctx, nodeID, method)
}
