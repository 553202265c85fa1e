package keyring

import (
	"example.com/belfry/config"
)

// ReadFile is LoadFile with the options of a configuration.
func ReadFile(c config.Config) (File, error) {
	return LoadFile(FileOptions{MasterKeyFile: c.MasterKeyFile, DataDir: c.DataDir, Dev: c.Dev, AutoTLS: c.AutoTLS})
}
