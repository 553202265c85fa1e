package node

import (
	"fmt"
	"os"

	"example.com/belfry/api/console"
	"example.com/belfry/config"
	"example.com/belfry/fsm"
)

// portalLinks reads links in the store and changes them through the writer.
type portalLinks struct {
	*fsm.Writer
	*fsm.Store
}

// portalOf reads the settings of the portal, with the file of its logo.
func portalOf(cfg config.Config) (console.Portal, error) {
	p := console.Portal{Name: cfg.PortalName, Color: cfg.PortalColor, FrameOrigins: cfg.PortalFrameOrigin}
	if cfg.PortalLogo == "" {
		return p, nil
	}
	f, err := os.Open(cfg.PortalLogo)
	if err != nil {
		return p, fmt.Errorf("--portal-logo: %w", err)
	}
	defer func() { _ = f.Close() }()
	if p.Logo, err = console.ReadLogo(f); err != nil {
		return p, fmt.Errorf("--portal-logo: %s: %w", cfg.PortalLogo, err)
	}
	return p, nil
}
