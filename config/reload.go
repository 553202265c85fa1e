package config

import "slices"

// reloadTaken is the value of the tag reload of settings that a running node takes
// over. Those with "first" count at the first start only; those without a value
// need a restart.
const reloadTaken = "taken"

// NeedRestart names the settings that are different in next and that a running
// node cannot take over.
func (c Config) NeedRestart(next Config) []string {
	var names []string
	for _, f := range table {
		if f.reload == "" && !slices.Equal(f.entries(&c), f.entries(&next)) {
			names = append(names, f.name())
		}
	}
	return names
}
