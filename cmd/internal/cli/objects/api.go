package objects

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

var apiMethods = []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}

// APICommand returns the command "belfry api", for operations that have no command of their own.
func APICommand(o *cmdutil.Options) *cobra.Command {
	var file string
	r := &cmdutil.Remote{}
	cmd := &cobra.Command{
		Use: "api [METHOD] PATH", Short: "Make an authenticated API request",
		Long: "Make an authenticated API request and print the response. The default method is GET, or POST with\n" +
			"--file. Each node lists all operations at /docs.",
		Example: "  belfry api '/events/1/stats?window=1h'\n" +
			"  echo 'users: 20' | belfry api PUT /accounts/1/accounts/acme/quotas --file -",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || len(args) > 2 || !strings.HasPrefix(args[len(args)-1], "/") || len(args) == 2 && !slices.Contains(apiMethods, args[0]) {
				return cmdutil.Usagef("%q takes a path such as /events/1/stats, optionally preceded by GET, POST, PUT, PATCH or DELETE", cmd.CommandPath())
			}
			return nil
		},
		ValidArgsFunction: cobra.FixedCompletions(apiMethods, cobra.ShellCompDirectiveNoFileComp),
	}
	cmd.Flags().StringVar(&file, "file", "", "`FILE` with the request body in YAML or JSON; - for standard input")
	r.RegisterWithAccount(cmd, model.ScopeAdminAccounts)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		method, path := http.MethodGet, args[len(args)-1]
		var body any
		files := newFileSet(o)
		if file != "" {
			b, err := cmdutil.ReadLimited(o, file, cmdutil.MaxRequestBytes)
			if err == nil {
				body, err = files.Request(file, b)
			}
			if err != nil {
				return cmdutil.Usagef("--file: %w", err)
			}
			if err := noteReading(o, files, false); err != nil {
				return err
			}
			method = http.MethodPost
		}
		if len(args) == 2 {
			method = args[0]
		}
		c, err := r.ClientFor(o, path)
		if err != nil {
			return err
		}
		// A context's account is only a default. That of the flag holds, or the node refuses the request.
		if cmd.Flags().Changed("account") && r.Account != "" && !strings.HasPrefix(path, "/events/") {
			c = c.AsAccount(r.Account)
		}
		var answer []byte
		var ignored, removed []string
		if err := c.Do(client.KeepRemoved(client.KeepIgnored(cmd.Context(), &ignored), &removed), method, path, body, &answer); err != nil {
			return withoutReferences(files, err)
		}
		if len(removed) > 0 {
			err = o.Note("removed fields that the request body omitted: %s", cmdutil.Escape(strings.Join(removed, ", ")))
		}
		if err := errors.Join(err, noteIgnored(o, files, ignored)); err != nil {
			return err
		}
		answer = files.ConcealAnswer(answer)
		if len(bytes.TrimSpace(answer)) == 0 {
			return r.PrintMessage(o, "done")
		}
		if !json.Valid(answer) {
			_, err := fmt.Fprintln(o.Stdout, string(cmdutil.EscapeLines(bytes.TrimRight(answer, "\n"))))
			return err
		}
		if r.Output == cmdutil.OutputTable {
			r.Output = cmdutil.OutputJSON
		}
		return r.Print(o, json.RawMessage(answer), nil)
	}
	return cmd
}
