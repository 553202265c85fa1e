package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/config"
	"example.com/belfry/fsm/seal"
)

// ConfigCommand returns the command "belfry config".
func ConfigCommand(o *cmdutil.Options) *cobra.Command {
	return cmdutil.Group(&cobra.Command{
		Use:     "config",
		Short:   "Check and print the settings of a node",
		Example: "  belfry config check --config /etc/belfry/belfry.yaml",
	}, configPrintCommand(o), configCheckCommand(o), &cobra.Command{
		Use:     "docs",
		Short:   "Print the settings reference in Markdown",
		Example: "  belfry config docs > settings.md",
		Args:    cmdutil.NoArgs,
		RunE:    func(*cobra.Command, []string) error { return config.WriteDocs(o.Stdout) },
	})
}

func configPrintCommand(o *cmdutil.Options) *cobra.Command {
	var sources bool
	cmd := &cobra.Command{
		Use:   "print",
		Short: "Print the effective configuration as a configuration file",
		Long: "Print the configuration that results from flags, environment variables and the configuration file.\n" +
			"You can use the output as a configuration file. Secrets are omitted.",
		Example: "  belfry config print --config /etc/belfry/belfry.yaml --sources",
		Args:    cmdutil.NoArgs,
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().BoolVar(&sources, "sources", false, "show where each value comes from")
	l := config.Bind(cmd.Flags())
	cmd.RunE = func(*cobra.Command, []string) error {
		loaded, err := l.Load(o.Environ)
		if err != nil {
			return cmdutil.UsageError{Err: err}
		}
		return loaded.WriteYAML(o.Stdout, sources)
	}
	return cmd
}

func configCheckCommand(o *cmdutil.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Check the configuration",
		Long: "Check that a node could start with this configuration: values and their combinations, key and\n" +
			"certificate files, write access to the data directory, and free addresses. Nothing is started or\n" +
			"changed.",
		Example: "  belfry config check --config /etc/belfry/belfry.yaml",
		Args:    cmdutil.NoArgs,
	}
	cmd.Flags().SortFlags = false
	l := config.Bind(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		loaded, err := loadValid(o, l)
		if err != nil {
			return err
		}
		warnings, err := checkStart(cmd.Context(), o, loaded.Config)
		if err != nil {
			return cmdutil.UsageError{Err: err}
		}
		for _, w := range append(loaded.Warnings, warnings...) {
			fmt.Fprintln(o.Stderr, "belfry: warning: "+w)
		}
		_, err = fmt.Fprintln(o.Stdout, "the configuration is valid")
		return err
	}
	return cmd
}

// checkStart looks at what a start would need. Errors never hold the content of files.
func checkStart(ctx context.Context, o *cmdutil.Options, c config.Config) (warnings []string, err error) {
	var errs []error
	switch st, err := os.Stat(c.DataDir); {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		errs = append(errs, fmt.Errorf("--data-dir: %w", err))
	case !st.IsDir():
		errs = append(errs, fmt.Errorf("--data-dir: %s is a file, not a directory", c.DataDir))
	}
	fileForData := len(errs) > 0
	if err := checkFirstStart(c); err != nil && len(errs) == 0 {
		warnings = append(warnings, err.Error())
	}
	if c.MasterKeyFile != "" {
		if _, err := seal.LoadRing(c.MasterKeyFile); err != nil {
			errs = append(errs, fmt.Errorf("--master-key-file: %w", err))
		}
	}
	if c.MasterKeyFile == "" && !fileForData {
		// A first start creates this file, and only the node's user can read it.
		if _, err := seal.LoadRing(filepath.Join(c.DataDir, "master.keys")); !errors.Is(err, os.ErrNotExist) && !errors.Is(err, os.ErrPermission) {
			errs = append(errs, err)
		}
	}
	found, err := o.CheckCertificates(c)
	warnings, errs = append(warnings, found...), append(errs, err)
	if !fileForData {
		found, err := o.CheckMachine(ctx, c)
		warnings, errs = append(warnings, found...), append(errs, err)
	}
	return warnings, errors.Join(errs...)
}
