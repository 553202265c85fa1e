package cmdutil

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// UsageError is a mistake in the command line or the configuration. The exit code is 2.
type UsageError struct{ Err error }

// Error returns the message of Err.
func (e UsageError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e UsageError) Unwrap() error { return e.Err }

// Usagef returns a [UsageError] with a formatted message.
func Usagef(format string, args ...any) error { return UsageError{Err: fmt.Errorf(format, args...)} }

// OneLine joins the lines of an error, as errors.Join makes them.
func OneLine(s string) string { return strings.ReplaceAll(strings.TrimSpace(s), "\n", "; ") }

// ErrDifferent makes "belfry diff" exit with 1 and print no error.
var ErrDifferent = errors.New("there are differences")

// ErrNotConfirmed ends a command whose question the user has not answered with yes.
var ErrNotConfirmed = errors.New("nothing was changed")

// WithCAAdvice adds to an error about an unknown certificate authority what to do about it.
func WithCAAdvice(err error) error {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Errorf("%w; pass the node's CA certificate with --ca FILE", err)
	}
	return err
}

// WithURLAdvice adds which flag was probably meant to an error that says the address is not a node's.
func WithURLAdvice(cmd *cobra.Command, err error) error {
	if !errors.Is(err, client.ErrNotBelfry) || model.CodeOf(err) == model.CodeUnknownOutcome {
		return err
	}
	remedy := "check --url, " + EnvURL + " and the context; if a gateway hides the node, set " + EnvTrustedURL + " to its URL"
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if arg, _ := pflag.UnquoteUsage(f); arg == "URL" && f.Name != "url" && cmd.Flags().Changed("url") {
			remedy = "--url is the address of a node; did you mean --" + f.Name + "?"
		}
	})
	return Usagef("%w: %s", err, remedy)
}

// WithFields adds to an error of a node what is wrong with each field.
func WithFields(err error) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok || len(e.Fields) == 0 {
		return err
	}
	var parts []string
	for _, f := range e.Fields {
		said := strings.Contains(err.Error(), f.Field+" "+f.Message) || len(parts) == 0 && strings.HasSuffix(err.Error(), ": "+f.Message)
		if !said {
			parts = append(parts, f.Field+" "+f.Message)
		}
	}
	if len(parts) == 0 {
		return err
	}
	return fmt.Errorf("%w: %s", err, strings.Join(parts, "; "))
}
