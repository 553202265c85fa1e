package cluster

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/datafile"
)

// castagnoli is the polynomial of all checksums here.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// incarnationFile holds the random name of a data directory.
const incarnationFile = "incarnation"

// loadIncarnation reads the random name of the data directory, or creates it. It makes
// a node whose disk was wiped another raft server, so it cannot vote again in a term
// whose vote it has lost. The checksum in the file keeps a damaged name from making a
// node another server than the one that voted.
func loadIncarnation(dir string) (string, error) {
	path := filepath.Join(dir, incarnationFile)
	b, err := os.ReadFile(path) //nolint:gosec // the data directory is the operator's
	if err == nil {
		name, checksum, _ := strings.Cut(strings.TrimSuffix(string(b), "\n"), " ")
		//mutant:incarnation-believed
		if raw, err := hex.DecodeString(name); err != nil || len(raw) != 8 || checksum != incarnationChecksum(name) {
			return "", fmt.Errorf("%s is damaged (expected 16 hex digits and their checksum): put the original back, or %s", path, datafile.AdviceDamaged)
		}
		return name, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("read incarnation: %w", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "raft")); err == nil {
		return "", fmt.Errorf("%s is missing, but the directory has raft data: put the original back, or %s", path, datafile.AdviceDamaged)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("make data directory: %w", err)
	}
	var raw [8]byte
	_, _ = rand.Read(raw[:]) // never fails
	name := hex.EncodeToString(raw[:])
	return name, datafile.Write(path, []byte(name+" "+incarnationChecksum(name)+"\n"))
}

func incarnationChecksum(name string) string {
	return fmt.Sprintf("%08x", crc32.Checksum([]byte(name), castagnoli))
}

// serverID is the raft identity of a node with this data directory.
func serverID(nodeID, incarnation string) raft.ServerID {
	return raft.ServerID(nodeID + "." + incarnation)
}

// nodeOf returns the node id of a raft identity.
func nodeOf(id raft.ServerID) string {
	if i := strings.LastIndexByte(string(id), '.'); i >= 0 {
		return string(id[:i])
	}
	return string(id)
}

// incarnationOf returns the name of its data directory.
func incarnationOf(id raft.ServerID) string {
	return string(id[strings.LastIndexByte(string(id), '.')+1:])
}
