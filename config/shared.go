package config

import (
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// SharedSetting is a setting that must be the same on every node. It is never a secret.
type SharedSetting struct {
	// Flag is the name of the setting's flag, without dashes in front. With "=auto" after it, Value says whether
	// that limit is left to the machine.
	Flag string
	// Value is the value in a canonical spelling. A list is sorted and joined with commas.
	Value string
	// File reports whether Value is the path of a file, of which only the content must be the same.
	File bool
}

// Shared returns the settings that must be the same on every node.
func (c Config) Shared() []SharedSetting {
	c.BackupEvents = c.BackupEvents && c.BackupTo != "" // it means nothing without backups
	var settings []SharedSetting
	for _, f := range table {
		if !f.shared {
			continue
		}
		// A limit that fits the machine has no value to compare, neither with a larger machine's nor with the
		// default of the previous release. Nodes only have to agree that it is not set.
		if f.fixed != "" {
			auto := f.auto(&c) || slices.Contains(c.Fitted, f.flag)
			settings = append(settings, SharedSetting{Flag: f.flag + "=" + autoText, Value: strconv.FormatBool(auto)})
			if auto {
				continue
			}
		}
		entries := f.entries(&c)
		for i, e := range entries {
			entries[i] = f.canonical(e)
		}
		slices.Sort(entries)
		settings = append(settings, SharedSetting{Flag: f.flag, Value: strings.Join(slices.Compact(entries), ","), File: f.arg == "FILE"})
	}
	return settings
}

// canonical removes the differences in spelling that do not change what a value means. Nodes of
// different releases compare the result, so it must not change.
func (f *field) canonical(value string) string {
	if value == "" {
		return ""
	}
	switch f.arg {
	case "CIDR", "DOMAIN|CIDR":
		if network, err := netip.ParsePrefix(value); err == nil {
			return network.Masked().String()
		}
		return strings.ToLower(value)
	case "DIR|URL":
		if u, err := ParseBucketURL(value); err == nil {
			return strings.TrimSpace(u.String() + " " + u.Encryption + " " + u.KMSKey)
		}
		return filepath.Clean(value)
	case "URL", "ORIGIN", "#RRGGBB":
		return strings.ToLower(strings.TrimSuffix(value, "/"))
	}
	return value
}
