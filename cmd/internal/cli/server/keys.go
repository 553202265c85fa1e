package server

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/seal"
)

func masterKeysCommand(o *cmdutil.Options) *cobra.Command {
	return cmdutil.Group(&cobra.Command{
		Use:   "master-keys",
		Short: "Create and rotate the master keys that encrypt stored secrets",
		Long:  "Master keys encrypt stored secrets. Every node of a cluster has the same file of them.\n\n" + notAPIKeys,
		Example: cmdutil.Examples(
			"belfry cluster master-keys create --out /etc/belfry/master.keys",
			"belfry cluster master-keys status",
		),
	}, createKeysCommand(o), addKeyCommand(o), rotateKeysCommand(o), keyStatusCommand(o))
}

// notAPIKeys is for those who look for API keys among the master keys.
const notAPIKeys = "For API keys, use \"belfry create key\" and \"belfry get keys\". If all admin keys are lost, use\n" +
	"\"belfry cluster recover-admin\"."

func createKeysCommand(o *cmdutil.Options) *cobra.Command {
	var out string
	create := &cobra.Command{
		Use:   "create",
		Short: "Create a master key file",
		Long: "Create a master key file that only its owner can read. Master keys encrypt stored secrets, and every\n" +
			"node of a cluster needs the same file. Secrets cannot be read without it, so keep a copy separate\n" +
			"from your backups. An existing file is never overwritten.",
		Example: "  belfry cluster master-keys create --out /etc/belfry/master.keys",
		Args:    cmdutil.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if out == "" {
				return cmdutil.Usagef("--out is required: specify the file to write")
			}
			if _, err := seal.CreateRing(out); err != nil {
				if errors.Is(err, fs.ErrExist) {
					return cmdutil.Usagef("--out %s already exists: choose another name", out)
				}
				return fmt.Errorf("--out: %w", err)
			}
			_, err := fmt.Fprintf(o.Stdout, "wrote %s; keep a copy separate from the backups, and give every node the same file with --master-key-file\n", out)
			return err
		},
	}
	create.Flags().StringVar(&out, "out", "", "`FILE` to write; it must not exist")
	return create
}
