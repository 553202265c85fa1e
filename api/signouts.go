package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/datafile"
)

const (
	// signOutsName exists in the data directory while sign-outs are pending.
	signOutsName = "signouts.json"
	// signOutsFormat is its version.
	signOutsFormat = 1
)

// SignOutFile is the path of the file with the sign-outs that no quorum has confirmed yet, so that they
// survive a restart. It holds no secrets: a token cannot be made from its id.
type SignOutFile string

var _ rest.SignOutStore = SignOutFile("")

// SignOutsIn returns the file of a data directory.
func SignOutsIn(dataDir string) SignOutFile { return SignOutFile(filepath.Join(dataDir, signOutsName)) }

type signOutsContent struct {
	Format   int            `json:"format"`
	SignOuts []rest.SignOut `json:"signOuts"`
}

// Load returns nothing when there is no file.
func (f SignOutFile) Load() ([]rest.SignOut, error) {
	b, err := os.ReadFile(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var stored signOutsContent
	if err := json.Unmarshal(b, &stored); err != nil {
		return nil, fmt.Errorf("%s is damaged: %w", f, err)
	}
	if stored.Format != signOutsFormat {
		return nil, fmt.Errorf("%s has format %d, which this version of belfry does not support", f, stored.Format)
	}
	return stored.SignOuts, nil
}

// Save replaces the file atomically, or removes it if there are no sign-outs.
func (f SignOutFile) Save(all []rest.SignOut) error {
	if len(all) == 0 {
		if err := os.Remove(string(f)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return datafile.SyncDir(filepath.Dir(string(f)))
	}
	b, err := json.Marshal(signOutsContent{signOutsFormat, all})
	if err != nil {
		return err
	}
	return datafile.Write(string(f), b)
}
