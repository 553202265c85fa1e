package demo

import (
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"
)

// lateLines counts the lines that are written when the receiver has said that all events have arrived.
type lateLines struct {
	of *receiver
	n  int
}

func (l *lateLines) Write(line []byte) (int, error) {
	runtime.Gosched() // so that other requests queue up behind this one
	select {
	case <-l.of.complete:
		l.n++
	default:
	}
	return len(line), nil
}

// Neither concurrent requests nor one that is left from an earlier run end the wait before the last line.
func TestReceiver_completeAfterLastLine(t *testing.T) {
	t.Parallel()
	for _, leftOver := range []bool{false, true} {
		late := &lateLines{}
		r, err := newReceiver(&printer{out: late}, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(r.close)
		late.of = r
		if leftOver {
			r.arrived("SMS", "old", "ok", []byte(`{}`))
		}
		ss := make([]Sample, 100)
		for i := range ss {
			ss[i] = Sample{Channel: "SMS", payload: strconv.Itoa(i)}
		}
		r.expect(ss, time.Now())
		var requests sync.WaitGroup
		for _, s := range ss {
			requests.Go(func() { r.arrived(s.Channel, s.payload, "ok", []byte(s.payload)) })
		}
		requests.Wait()
		select {
		case <-r.complete:
		default:
			t.Error("it still waits")
		}
		if late.n > 0 {
			t.Errorf("with a request left over (%t), %d lines came after the end", leftOver, late.n)
		}
	}
}
