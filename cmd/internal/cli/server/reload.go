package server

import (
	"context"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/config"
)

// reloadTimeout is how long a node may take to read everything again.
const reloadTimeout = time.Minute

// reload has the node read its files again, and says how that went.
func reload(ctx context.Context, n cmdutil.Node, log hclog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()
	if err := n.Reload(ctx); err != nil {
		log.Error("reload partly failed; the node keeps the previous values for what failed", "error", cmdutil.OneLine(err.Error()))
		return
	}
	log.Info("reloaded")
}

// settings are those that a running node was started with.
type settings struct {
	o       *cmdutil.Options
	loader  *config.Loader
	log     hclog.Logger
	inForce config.Config
}

// reload joins the sources again. It takes over what can change while a node
// runs and names what cannot.
func (s *settings) reload(context.Context) error {
	loaded, err := loadValid(s.o, s.loader)
	if err != nil {
		return err
	}
	next := loaded.Config
	if next.LogLevel != s.inForce.LogLevel {
		s.log.SetLevel(hclog.LevelFromString(next.LogLevel))
		s.inForce.LogLevel = next.LogLevel
	}
	if names := s.inForce.NeedRestart(next); len(names) > 0 {
		s.log.Warn("some changed settings require a restart", "settings", strings.Join(names, ", "))
	}
	return nil
}
