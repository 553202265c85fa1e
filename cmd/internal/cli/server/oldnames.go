package server

import (
	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// OldNames returns "belfry recover" and "belfry keys", which the manual gives as unlisted names of
// commands below "belfry cluster". Whoever types one may mean something else, so their help begins
// with the other meaning.
func OldNames(o *cmdutil.Options) []*cobra.Command {
	recovery := recoverCommand(o)
	recovery.Hidden = true
	recovery.Long = "To send a profile the events that it has missed, use \"belfry recover-events\".\n\n" +
		"\"belfry recover\" is another name of \"belfry cluster recover\", which turns the last remaining node\n" +
		"into a new cluster. Read \"belfry cluster recover --help\" before you run it."

	keys := masterKeysCommand(o)
	keys.Use, keys.Hidden = "keys", true
	keys.Long = notAPIKeys + "\n\n\"belfry keys\" is another name of \"belfry cluster master-keys\"."
	return []*cobra.Command{recovery, keys}
}
