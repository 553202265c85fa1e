package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.com/belfry/fsm/datafile"
)

// The marker files of a data directory.
const (
	foundedFile = "founded" // this node created its cluster
	entersFile  = "enters"  // it must join a cluster, through the addresses in the file
	calledFile  = "called"  // it stopped because a member of an earlier cluster called it
	drainedFile = "drained" // an operator drained it
	putBackFile = "putback" // it stopped with ErrPutBack
	removedFile = "removed" // when it was removed; a second line names the recovery that replaced its cluster
)

// markers is the data directory, where small files record decisions that must survive a
// restart. If it is empty, nothing is recorded.
type markers string

func (m markers) path(name string) string { return filepath.Join(string(m), name) }

func (m markers) write(name, content string) error {
	if m == "" {
		return nil
	}
	return datafile.Write(m.path(name), []byte(content+"\n"))
}

// exists reports whether a marker exists. With an error, it may.
func (m markers) exists(name string) (bool, error) {
	if m == "" {
		return false, nil
	}
	_, err := os.Stat(m.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return true, err
}

// has is exists for callers that count an unreadable marker as present.
func (m markers) has(name string) bool {
	found, _ := m.exists(name)
	return found
}

func (m markers) remove(name string) error {
	if !m.has(name) {
		return nil
	}
	return os.Remove(m.path(name))
}

func timestamp() string { return time.Now().UTC().Format(time.RFC3339) }

func (m markers) writeRemoved(why string) error {
	return m.write(removedFile, strings.TrimSpace(timestamp()+"\n"+why))
}

// checkRemoved returns an error if the node was removed from its cluster.
func (m markers) checkRemoved() error {
	b, err := os.ReadFile(m.path(removedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("check whether the node was removed: %w", err)
	}
	if _, why, ok := strings.Cut(strings.TrimSpace(string(b)), "\n"); ok {
		// The advice is this version's, whichever wrote the file.
		why, _, _ = strings.Cut(why, ": this node belongs to ")
		return fmt.Errorf("%s: %w", why, ErrSuperseded)
	}
	return ErrRemoved
}

// checkPutBack returns ErrPutBack if the node has stopped with it. The others can tell only at first:
// each start raises its term and its generation, until they no longer look old.
func (m markers) checkPutBack() error {
	switch found, err := m.exists(putBackFile); {
	case err != nil:
		return fmt.Errorf("check whether the node was restored from a snapshot: %w", err)
	case found:
		return ErrPutBack
	}
	return nil
}

// RemovalMark returns the file that keeps a removed node from starting on a data
// directory. There is none for a node whose cluster was replaced by a recovery: it
// may hold what no other node has.
func RemovalMark(dataDir string) (path string, removed bool) {
	m := markers(dataDir)
	return m.path(removedFile), errors.Is(m.checkRemoved(), ErrRemoved)
}
