package cli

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

// usageError is an error of the command line or the configuration.
type usageError struct{ err error }

func (e usageError) Error() string { return e.err.Error() }

func (e usageError) Unwrap() error { return e.err }

func usage(format string, args ...any) error { return usageError{err: fmt.Errorf(format, args...)} }

// oneLine joins the lines of an error, as errors.Join makes them.
func oneLine(s string) string { return strings.ReplaceAll(strings.TrimSpace(s), "\n", "; ") }

// errDifferent makes diff end with ExitFailed, without a line about it.
var errDifferent = errors.New("there are differences")

var errNotAgreed = errors.New("nothing was changed")

// trustRemedy adds to an error of TLS what to do about it.
func trustRemedy(err error) error {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Errorf("%w; pass the node's CA certificate with --ca FILE", err)
	}
	return err
}

// urlRemedy says which flag was probably meant if the address was refused before anything was sent.
func urlRemedy(cmd *cobra.Command, err error) error {
	if !errors.Is(err, client.ErrNotBelfry) || model.CodeOf(err) == model.CodeUnknownOutcome {
		return err
	}
	remedy := "check --url, " + envURL + " and the context; if a gateway hides the node, set " + envTrustedURL + " to its URL"
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if arg, _ := pflag.UnquoteUsage(f); arg == "URL" && f.Name != "url" && cmd.Flags().Changed("url") {
			remedy = "--url is the address of a node; did you mean --" + f.Name + "?"
		}
	})
	return usage("%w: %s", err, remedy)
}

// withFields adds to an error of a node what is wrong with each member.
func withFields(err error) error {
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
