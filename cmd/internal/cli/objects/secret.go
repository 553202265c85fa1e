package objects

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

const envNewSecret = "BELFRY_SECRET"

// newSecret is where the secret of an object comes from: never from an argument.
type newSecret struct {
	file string
	ask  bool // of an update, which needs none
}

func (s *newSecret) register(cmd *cobra.Command, update bool) {
	inFile, replaced := "password, key or passphrase, instead of "+envNewSecret, "password or key"
	if cmd.Name() == "profile" {
		inFile, replaced = "signing secret that the receiver has", "signing secret"
	}
	cmd.Flags().StringVar(&s.file, "secret-file", "", "`FILE` with the "+inFile+"; - for standard input")
	if update {
		cmd.Flags().BoolVar(&s.ask, "new-secret", false, "replace the "+replaced+" with one from "+envNewSecret+" or a prompt")
	}
}

func (s *newSecret) wanted() bool { return s.file != "" || s.ask }

// add puts the secret into an object that needs one and has none, or that gets another.
func (s *newSecret) add(ctx context.Context, o *cmdutil.Options, k *kind, object, current map[string]any) error {
	if k.secret == nil {
		return nil
	}
	at, needed := k.secret(current)
	if configfile.FieldAt(object, at) != nil {
		return nil
	}
	if !s.wanted() && (!needed || configfile.NoClientSecret(current) && o.Getenv(envNewSecret) == "") {
		return nil
	}
	if at == "" {
		return cmdutil.Usagef("secrets of this type must be set with --file")
	}
	text, question := o.Getenv(envNewSecret), "New secret ("+at+"): "
	// The certificate of a profile can prove who an OAuth client is.
	optional := !s.wanted() && at == "credentials.clientSecret" && configfile.FieldAt(current, "credentials.clientAuthMethod") == nil
	if optional {
		question = "New secret (" + at + ", empty for none): "
	}
	if s.file == "" && text == "" && o.Terminal {
		var err error
		if text, err = o.AskTwice(ctx, question); err != nil {
			return err
		}
	}
	if optional && text == "" {
		fmt.Fprintf(o.Stderr, "note: without a client secret, the token endpoint must identify the client by the profile's certificate; to set a secret, use %s or --secret-file\n", envNewSecret)
		return nil
	}
	if s.file != "" || text == "" {
		secret, err := cmdutil.ReadSecret(o, envNewSecret, "secret-file", s.file)
		if err != nil {
			return err
		}
		text = secret.Reveal()
	}
	configfile.SetField(object, at, text)
	return nil
}
