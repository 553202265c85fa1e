package server

import (
	"bytes"
	"log" //nolint:depguard // to take it over
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/model"
)

const (
	// standardLogPause is the least time between two lines with the same text.
	standardLogPause = time.Minute
	// maxStandardText is how much of a message is kept, in bytes.
	maxStandardText = 120
)

// unsolicited is how net/http begins when something comes on a connection on which
// nothing was asked. What came stands behind it.
const unsolicited = "Unsolicited response received on idle HTTP channel"

// takeStandardLog has l get what is written to the log of the standard library, until restore
// is called. net/http writes some messages only there, and quotes the start of a response in them, so
// text that came from remote servers is stripped. No other file may import log.
func takeStandardLog(l hclog.Logger) (restore func()) {
	out, flags := log.Writer(), log.Flags()
	log.SetFlags(0)
	log.SetOutput(&standardLog{log: l, seldom: model.Seldom[string]{Pause: standardLogPause}})
	return func() {
		log.SetOutput(out)
		log.SetFlags(flags)
	}
}

type standardLog struct {
	log    hclog.Logger
	seldom model.Seldom[string]
}

// Write logs the part of a message that is the library's own. Each text comes once
// a minute at most, with the number of those that were left out.
func (w *standardLog) Write(p []byte) (int, error) {
	msg := ownText(string(bytes.TrimSpace(p)))
	if leftOut, ok := w.seldom.Turn(msg, 1, time.Now()); ok {
		w.log.Warn(msg, "left_out_before", leftOut)
	}
	return len(p), nil
}

// ownText is what the library itself says: the text before the first thing that it
// quotes, and of errors their first part.
func ownText(msg string) string {
	if strings.HasPrefix(msg, unsolicited) {
		return "an endpoint sent unexpected data outside of a response; the connection was closed"
	}
	if i := strings.IndexAny(msg, "\"`'\n"); i >= 0 {
		msg = msg[:i]
	}
	if parts := strings.SplitN(msg, ": ", 3); len(parts) == 3 {
		msg = parts[0] + ": " + parts[1]
	}
	msg = strings.ToValidUTF8(msg[:min(len(msg), maxStandardText)], "")
	return "from the standard library: " + strings.TrimRight(msg, " :")
}
