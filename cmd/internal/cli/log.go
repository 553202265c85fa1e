package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"
)

// terminal reports whether standard error is one.
func (o *Options) terminal() bool { return isTerminal(o.Stderr) }

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	st, err := f.Stat()
	return err == nil && st.Mode()&os.ModeCharDevice != 0
}

// isJSON says what a value of --log-format means here.
func (o *Options) isJSON(format string) bool {
	return format == "json" || format != "text" && !o.terminal()
}

// openLog makes the logger of a node.
func (o *Options) openLog(level, format string) hclog.Logger {
	lo := &hclog.LoggerOptions{Name: "belfry", Level: hclog.LevelFromString(level), Output: o.Stderr}
	if !o.isJSON(format) {
		if o.terminal() {
			lo.Color = hclog.AutoColor
		}
		return hclog.New(lo)
	}
	lo.JSONFormat = true
	var failed error
	if o.OwnLog != nil {
		own, err := o.OwnLog()
		if failed = err; err == nil {
			lo.Output = own
		}
	}
	o.jsonLog = hclog.New(lo)
	if failed != nil {
		o.jsonLog.Warn("other output on standard error, such as a crash report, will not be JSON", "error", failed)
	}
	return o.jsonLog
}

// lastLine says why a command has failed: in text, or in the log if that is JSON.
func (o *Options) lastLine(cmd *cobra.Command, err error) {
	line := oneLine(err.Error())
	if !o.logs && cmd.Name() == serveName {
		// It did not come to a log, because of its settings. Flag and variable tell
		// what was wanted.
		format := o.getenv("BELFRY_LOG_FORMAT")
		if f := cmd.Flags().Lookup("log-format"); f.Changed {
			format = f.Value.String()
		}
		if o.isJSON(format) {
			o.jsonLog = hclog.New(&hclog.LoggerOptions{Name: "belfry", Output: o.Stderr, JSONFormat: true})
		}
	}
	if o.jsonLog != nil {
		o.jsonLog.Error(line)
		return
	}
	fmt.Fprintln(o.Stderr, "belfry: "+harmless(line))
}
