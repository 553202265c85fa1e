package keyring

import (
	"cmp"
	"path/filepath"

	"example.com/belfry/config"
	"example.com/belfry/fsm/seal"
)

// Path returns where the configuration puts the master key file.
func Path(c config.Config) string {
	return cmp.Or(c.MasterKeyFile, filepath.Join(c.DataDir, seal.RingFile))
}

// ReadFile is LoadFile with the options of a configuration.
func ReadFile(c config.Config) (File, error) {
	return LoadFile(FileOptions{MasterKeyFile: c.MasterKeyFile, DataDir: c.DataDir, Dev: c.Dev, AutoTLS: c.AutoTLS})
}
