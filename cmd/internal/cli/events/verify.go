package events

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/signature"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

const (
	// maxInput bounds what verify-signature reads, in bytes.
	maxInput = 64 << 20

	envSecret = "BELFRY_WEBHOOK_SECRET" //nolint:gosec // the name of a variable
)

var errSignature = errors.New("do not trust the request")

// VerifyCommand returns the command "belfry verify-signature".
func VerifyCommand(o *cmdutil.Options) *cobra.Command {
	var (
		secretFile, body, algorithm, hmacHeader, at, url string
		chosen                                           model.SigningScheme
		lines                                            []string
	)
	cmd := &cobra.Command{
		Use:   "verify-signature",
		Short: "Check the signature of a webhook request",
		Long: "Verify the HMAC header or the header of a signing scheme, and the Standard Webhooks headers, of a\n" +
			"webhook request against its exact body. At least one signature must be present, and all that are\n" +
			"present must be valid. The secret is read from " + envSecret + " or --secret-file.",
		Example: "  belfry verify-signature --secret-file secret --body body.json -H 'X-Ib-Hmac-Signature: SHA256=…'\n" +
			"  belfry verify-signature --secret-file secret --body body.json -H 'Stripe-Signature: t=…,v1=…'",
		Args: cmdutil.NoArgs,
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringArrayVarP(&lines, "header", "H", nil, "request header as `NAME: VALUE`; can be repeated")
	f.StringVar(&body, "body", "-", "`FILE` with the exact body; - for standard input")
	f.StringVar(&secretFile, "secret-file", "", "`FILE` with the secret key, instead of "+envSecret)
	f.StringVar(&algorithm, "algorithm", "HMAC_SHA_256", "HMAC algorithm of the authentication settings")
	f.StringVar(&hmacHeader, "hmac-header", signature.DefaultHeader, "header of the HMAC signature; without this flag, "+signature.HubHeader+" is checked too")
	registerScheme(cmd, &chosen, "(default: the one whose header is present)")
	f.StringVar(&url, "request-url", "", "full `URL` of the request, for the twilio scheme")
	f.StringVar(&at, "at", "", "`TIME` the request arrived (RFC 3339), for verifying past requests (default: now)")
	cmd.RunE = func(*cobra.Command, []string) error {
		h, err := parseHeaders(lines)
		if err != nil {
			return err
		}
		if chosen == (model.SigningScheme{}) && h.Get(hmacHeader) == "" {
			chosen.Scheme = schemeOf(h)
		}
		row, err := schemeRow(chosen)
		if err != nil {
			return err
		}
		if row.SignsURL() && url == "" {
			return cmdutil.Usagef("--request-url is required: the %s scheme signs the URL", row.Name)
		}
		now := time.Now()
		if at != "" {
			if now, err = time.Parse(time.RFC3339, at); err != nil {
				return cmdutil.Usagef("--at must be a time such as 2026-01-31T12:00:00Z")
			}
		}
		secret, err := cmdutil.ReadSecret(o, envSecret, "secret-file", secretFile)
		if err != nil {
			return err
		}
		b, err := cmdutil.ReadLimited(o, body, maxInput)
		if err != nil {
			return cmdutil.Usagef("--body: %w", err)
		}
		if chosen != (model.SigningScheme{}) { // an HMAC header beside it has another secret
			verdicts := []verdict{{row.Header(), signature.Scheme(row, h, secret, scheme.Message{URL: url, Body: b}, now)}}
			if h.Get(signature.HeaderSignature) != "" && !row.Reserves(signature.HeaderSignature) {
				verdicts = append(verdicts, verdict{"Standard Webhooks", signature.Beside(row, h, secret, b, now)})
			}
			return printVerdicts(o, verdicts...)
		}
		hmacErr, standardErr := errAbsent, errAbsent
		if h.Get(hmacHeader) != "" {
			hmacErr = signature.HMAC(h, hmacHeader, algorithm, secret, b)
		}
		if h.Get(signature.HeaderSignature) != "" {
			standardErr = signature.Standard(h, secret, b, now)
		}
		verdicts := []verdict{{hmacHeader, hmacErr}}
		if !f.Changed("hmac-header") && signature.IsHMAC(h.Get(signature.HubHeader)) { // other values are a profile's or a scheme's
			verdicts = append(verdicts, verdict{signature.HubHeader, signature.HMAC(h, signature.HubHeader, algorithm, secret, b)})
		}
		return printVerdicts(o, append(verdicts, verdict{"Standard Webhooks", standardErr})...)
	}
	return cmd
}

// registerScheme adds the flags that choose a signing scheme; otherwise says what holds without them.
func registerScheme(cmd *cobra.Command, s *model.SigningScheme, otherwise string) {
	cmd.Flags().StringVar(&s.Scheme, "signing-scheme", "", "signing `SCHEME`: "+strings.Join(scheme.Names(), ", ")+" "+otherwise)
	cmd.Flags().StringVar(&s.Header, "signing-header", "", "`NAME` of the scheme's signature header, if it is renamed")
	_ = cmd.RegisterFlagCompletionFunc("signing-scheme", cobra.FixedCompletions(scheme.Names(), cobra.ShellCompDirectiveNoFileComp)) // the flag exists
}

func schemeRow(s model.SigningScheme) (scheme.Scheme, error) {
	row, ok := s.Row()
	if !ok {
		return row, cmdutil.Usagef("--signing-scheme must be one of %s", strings.Join(scheme.Names(), ", "))
	}
	return row, nil
}

// schemeOf names the scheme whose own signature header a request has, or "".
func schemeOf(h http.Header) string {
	for _, s := range scheme.All() {
		if h.Get(s.Header()) != "" && !s.Reserves(signature.HeaderSignature) {
			return s.Name
		}
	}
	return ""
}

var errAbsent = errors.New("not present")

type verdict struct {
	name string
	err  error
}

func printVerdicts(o *cmdutil.Options, vs ...verdict) error {
	good, bad := 0, 0
	for _, v := range vs {
		text := "ok"
		switch {
		case v.err == nil:
			good++
		case errors.Is(v.err, errAbsent):
			text = v.err.Error()
		default:
			text = "WRONG: " + v.err.Error()
			bad++
		}
		if _, err := fmt.Fprintf(o.Stdout, "%s: %s\n", v.name, text); err != nil {
			return err
		}
	}
	if bad > 0 {
		return errSignature
	}
	if good == 0 {
		return fmt.Errorf("the request has no signature: %w", errSignature)
	}
	return nil
}

func parseHeaders(lines []string) (http.Header, error) {
	h := http.Header{}
	for _, l := range lines {
		name, value, ok := strings.Cut(l, ":")
		if !ok || strings.TrimSpace(name) == "" {
			return nil, cmdutil.Usagef("--header must be \"NAME: VALUE\", got %q", l)
		}
		h.Add(strings.TrimSpace(name), strings.TrimSpace(value))
	}
	return h, nil
}
