package objects

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/importer"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// exportSigning gives every profile the mask as its signing secret, which is written as a
// reference, or with values the secret itself. The node records each one that it shows.
func exportSigning(ctx context.Context, o *cmdutil.Options, c *client.Client, objects *configfile.Objects, values bool) error {
	var secrets map[string]client.SigningSecret
	if values {
		me, err := c.Session(ctx)
		if err != nil {
			return err
		}
		if !model.ScopeSecurityReveal.Allows(me.Scopes) {
			return model.Errorf(model.CodeForbidden, "--signing-secrets requires the scope %s", model.ScopeSecurityReveal)
		}
		fmt.Fprintln(o.Stderr, "belfry: note: the account's own secret is not exported: if you post events with a webhook.url, move it as docs/reference/signing.md describes")
		var ids []string
		for _, p := range objects.Profiles {
			ids = append(ids, p.ProfileID)
		}
		if secrets, err = importer.SigningSecrets(ctx, c, ids, busySleep(o)); err != nil {
			return err
		}
	}
	for i := range objects.Profiles {
		p := &objects.Profiles[i]
		signing := *cmp.Or(p.Signing, &client.ProfileSigning{})
		p.Signing, signing.Secret = &signing, model.SecretMask
		if !values {
			continue
		}
		s, found := secrets[p.ProfileID]
		if !found {
			return fmt.Errorf("profile %s was deleted during the export: run the command again", p.ProfileID)
		}
		signing.Secret = s.SecretKey.Reveal()
		if !s.PreviousSecretKey.IsZero() {
			fmt.Fprintf(o.Stderr, "belfry: warning: profile %s: the previous secret, valid until %s, is not exported\n",
				cmdutil.Escape(p.ProfileID), s.PreviousSecretKeyValidUntil.Format(time.RFC3339))
		}
	}
	return nil
}
