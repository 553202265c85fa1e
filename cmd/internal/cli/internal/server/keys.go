package server

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/internal/cmdutil"
	"example.com/belfry/fsm/seal"
)

// KeysCommand returns the command "belfry keys".
func KeysCommand(o *cmdutil.Options) *cobra.Command {
	var out string
	create := &cobra.Command{
		Use:   "create",
		Short: "Create a master key file",
		Long: "Create a master key file that only its owner can read. Master keys encrypt stored secrets, and every\n" +
			"node of a cluster needs the same file. Secrets cannot be read without it, so keep a copy separate\n" +
			"from your backups. An existing file is never overwritten.",
		Example: "  belfry keys create --out /etc/belfry/master.keys",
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
	return cmdutil.Group(&cobra.Command{Use: "keys", Short: "Manage master keys and recover admin access"}, create, addKeyCommand(o), rotateKeysCommand(o), keyStatusCommand(o), recoverAdminCommand(o))
}
