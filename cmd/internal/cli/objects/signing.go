package objects

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// exportSigning gives every profile the mask as its signing secret, which is written as a
// reference, or with values the secret itself. The node records each one that it shows.
func exportSigning(ctx context.Context, o *cmdutil.Options, c *client.Client, objects *configfile.Objects, values bool) error {
	if values {
		me, err := c.Session(ctx)
		if err != nil {
			return err
		}
		if !model.ScopeSecurityReveal.Allows(me.Scopes) {
			return model.Errorf(model.CodeForbidden, "--signing-secrets requires the scope %s", model.ScopeSecurityReveal)
		}
		fmt.Fprintln(o.Stderr, "belfry: note: the account's own secret is not exported: if you post events with a webhook.url, move it as docs/reference/signing.md describes")
	}
	for i := range objects.Profiles {
		p := &objects.Profiles[i]
		signing := *cmp.Or(p.Signing, &client.ProfileSigning{})
		p.Signing, signing.Secret = &signing, model.SecretMask
		if !values {
			continue
		}
		s, err := revealed(ctx, c, p.ProfileID)
		if err != nil {
			return fmt.Errorf("cannot read the signing secret of profile %s: %w", p.ProfileID, err)
		}
		signing.Secret = s.SecretKey.Reveal()
		if !s.PreviousSecretKey.IsZero() {
			fmt.Fprintf(o.Stderr, "belfry: warning: profile %s: the previous secret, valid until %s, is not exported\n",
				cmdutil.Escape(p.ProfileID), s.PreviousSecretKeyValidUntil.Format(time.RFC3339))
		}
	}
	return nil
}

// maxRevealWaits is how often the export of one secret waits for the request rate of its key.
const maxRevealWaits = 10

// revealed reads a signing secret. An export makes a request for each, which can exceed the key's rate.
func revealed(ctx context.Context, c *client.Client, profileID string) (client.SigningSecret, error) {
	for waits := 0; ; waits++ {
		s, err := c.SigningSecret(ctx, profileID)
		if model.CodeOf(err) != model.CodeLimit || waits == maxRevealWaits {
			return s, err
		}
		if !job.Sleep(ctx, time.Second) {
			return s, ctx.Err()
		}
	}
}
