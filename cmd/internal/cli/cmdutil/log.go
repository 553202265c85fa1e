package cmdutil

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"
)

const (
	// FlushTimeout is how long a node that has stopped waits for the readers of its output.
	FlushTimeout = 5 * time.Second
	// BriefFlush replaces FlushTimeout after the second signal. It is enough for a reader that is not stalled.
	BriefFlush = 500 * time.Millisecond
)

// isJSON says what a value of --log-format means here.
func (o *Options) isJSON(format string) bool {
	return format == "json" || format != "text" && !o.StderrIsTerminal()
}

// NodeOutput is the log and the standard output of a node. The node never waits for a reader while it
// runs.
type NodeOutput struct {
	// Log is the node's logger.
	Log   hclog.Logger
	queue *logQueue
	json  bool
	// printed is closed when [NodeOutput.Announce] has finished writing. It is nil if Announce was not
	// called.
	printed chan struct{}
	fatal   bool // the log ends with an error
}

// terminalQueue is a log queue with the file descriptor of the terminal that it writes to. hclog needs the
// descriptor to enable colors.
type terminalQueue struct {
	io.Writer
	file *os.File
}

// Fd returns the terminal's descriptor.
func (t terminalQueue) Fd() uintptr { return t.file.Fd() }

// OpenOutput creates the log of a node. PrintError and FlushOutput use it from then on.
func (o *Options) OpenOutput(level, format string) *NodeOutput {
	if o.SurviveClosedPipes != nil {
		o.SurviveClosedPipes()
	}
	out, to := &NodeOutput{json: o.isJSON(format)}, o.Stderr
	var failed error
	if out.json && o.OwnLog != nil {
		own, err := o.OwnLog()
		failed = err
		if err == nil {
			to = own
		}
	}
	out.queue = newLogQueue(logQueueOptions{Out: to, Notice: func(lines int, since time.Time) []byte {
		return logLine(out.json, hclog.Warn, "log lines were dropped because standard error did not take them; check the program or disk that receives the log",
			"lines", lines, "since", since.UTC().Format(time.RFC3339))
	}})
	lo := &hclog.LoggerOptions{Name: "belfry", Level: hclog.LevelFromString(level), Output: out.queue, JSONFormat: out.json}
	if f, ok := to.(*os.File); ok && !out.json && IsTerminal(f) {
		lo.Color, lo.Output = hclog.AutoColor, terminalQueue{out.queue, f}
	}
	out.Log = hclog.New(lo)
	if failed != nil {
		out.Log.Warn("other output on standard error, such as a crash report, will not be JSON", "error", failed)
	}
	o.output = out
	return out
}

// DroppedLines returns how many lines of the log have not reached the reader.
func (out *NodeOutput) DroppedLines() int { return out.queue.Dropped() }

// logLine formats a line that is written whatever --log-level says.
func logLine(json bool, level hclog.Level, msg string, args ...any) []byte {
	var line bytes.Buffer
	hclog.New(&hclog.LoggerOptions{Name: "belfry", Output: &line, JSONFormat: json}).Log(level, msg, args...)
	return line.Bytes()
}

// Announce writes text to standard output in the background. It is called once.
func (out *NodeOutput) Announce(stdout io.Writer, text string) {
	out.printed = make(chan struct{})
	go func() {
		defer close(out.printed)
		select { // on a terminal, the log of the start comes first
		case <-out.queue.Empty():
		case <-time.After(BriefFlush):
		}
		_, _ = io.WriteString(stdout, text) // a node runs without a reader, too
	}()
}

// FlushOutput waits for the readers of a node's output. It does nothing if no node has run.
func (o *Options) FlushOutput(ctx context.Context) {
	if o.output != nil {
		o.output.flush(ctx, o.Fast)
	}
}

// flush waits until the log and the announcement are written, before the process exits. The first stop
// signal cancels ctx, and the second closes fast.
//
// INV cli-last-words: no timeout drops the error of a node that has ended by itself. Only a signal does.
func (out *NodeOutput) flush(ctx context.Context, fast <-chan struct{}) {
	if out.fatal {
		waitForEither(out.queue.Empty(), ctx.Done())
	}
	limit, cancel := context.WithTimeout(context.WithoutCancel(ctx), FlushTimeout)
	defer cancel()
	go func() {
		waitForEither(fast, limit.Done())
		time.AfterFunc(BriefFlush, cancel)
	}()
	if out.printed != nil {
		waitForEither(out.printed, limit.Done())
	}
	waitForEither(out.queue.Empty(), limit.Done())
}

// waitForEither returns when one of the channels is closed.
func waitForEither(a, b <-chan struct{}) {
	select {
	case <-a:
	case <-b:
	}
}

// PrintError says why a command has failed: in text, or in JSON if the log is JSON.
func (o *Options) PrintError(cmd *cobra.Command, err error) {
	if o.output != nil {
		o.output.queue.Keep(errorLine(o.output.json, err))
		o.output.fatal = true
		return
	}
	format := "text"
	if cmd.Name() == ServeName {
		// It did not come to a log, because of its settings. Flag and variable tell
		// what was wanted.
		format = o.Getenv("BELFRY_LOG_FORMAT")
		if f := cmd.Flags().Lookup("log-format"); f.Changed {
			format = f.Value.String()
		}
	}
	_, _ = o.Stderr.Write(errorLine(o.isJSON(format), err)) // the exit code still tells
}

func errorLine(json bool, err error) []byte {
	line := OneLine(err.Error())
	if json {
		return logLine(true, hclog.Error, line)
	}
	return fmt.Appendln(nil, "belfry: "+Escape(line))
}
