package datadir

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"example.com/belfry/config"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/seal"
)

// Advise completes the error that stops a node. It adds WithRemedy's remedy, and replaces
// the advice to give up the data directory with the commands for the node's settings.
func Advise(err error, c config.Config) error {
	if err == nil {
		return nil
	}
	dir := absolute(c.DataDir)
	s := instructions{cfg: c, dir: dir, aside: dir + ".aside-" + time.Now().UTC().Format("20060102T150405Z")}
	err = WithRemedy(err, c.DataDir)
	err = adviceError{err, datafile.AdviceRejoin, s.moveAside() + " Then " + s.join()}
	// Damaged files cannot tell whether other nodes exist, let alone whether they work.
	return adviceError{err, datafile.AdviceDamaged, s.moveAside() +
		" If other nodes remain but can never form a majority again, as in a cluster of two, first " + datafile.AdviceRecover + "." +
		" If the cluster has other nodes, " + s.join() + "." +
		" If this is the only node, " + s.restore()}
}

// adviceError replaces the general advice in the text of an error with advice that fits the node's settings.
type adviceError struct {
	error
	general, fitting string
}

// Error implements error.
func (e adviceError) Error() string {
	text := strings.Replace(e.error.Error(), e.general, e.fitting, 1)
	return strings.ReplaceAll(text, e.general, "do the same") // several layers may have given it
}

// Unwrap returns the original error.
func (e adviceError) Unwrap() error { return e.error }

// instructions builds the advice for an operator who must move a node's data directory from dir to aside.
type instructions struct {
	cfg        config.Config
	dir, aside string
}

// moveAside returns the instruction to move the data directory aside. It starts with stopping the service: a node
// that is restarted with --bootstrap and no data could create a new cluster.
func (s instructions) moveAside() string {
	return "stop the node's service and move the data directory aside: " + shellCommand("mv", s.dir, s.aside) +
		" (or remount its volume there), and keep it until the cluster works."
}

func (s instructions) join() string {
	if s.cfg.AutoTLS {
		return shellCommand("belfry", "cluster", "token") + ` on a running node and start this one with "--join-token TOKEN"`
	}
	start := `start this node with "--join ADDRESS", the peer address of a running node`
	if s.cfg.MasterKeyFile == "" { // with --dev, it gets the cluster's
		return start
	}
	return s.copyBack(s.cfg.MasterKeyFile) + start
}

func (s instructions) restore() string {
	keys := cmp.Or(s.cfg.MasterKeyFile, filepath.Join(s.dir, seal.RingFile))
	flags := `"--bootstrap"`
	if s.cfg.AutoTLS {
		flags = `"--bootstrap --auto-tls" and no join token`
	}
	restore := shellCommand("belfry", "backup", "restore", "--file", "BACKUP", "--node-id", s.cfg.NodeID, "--data-dir", s.dir,
		"--peer-addr", cmp.Or(s.cfg.PeerAdvertise, s.cfg.PeerAddr), "--master-key-file", s.moved(keys))
	return fmt.Sprintf("%s, then %sstart it with %s. The old directory has the only copy of whatever no backup has", restore, s.copyBack(keys), flags)
}

// moved returns where a file is once the data directory has been moved aside.
func (s instructions) moved(path string) string {
	path = absolute(path)
	if name, inside := strings.CutPrefix(path, s.dir+string(filepath.Separator)); inside {
		return filepath.Join(s.aside, name)
	}
	return path
}

// copyBack returns the instruction to copy the master key file back, if the file was moved with the data
// directory.
func (s instructions) copyBack(keys string) string {
	from, to := s.moved(keys), absolute(keys)
	if from == to {
		return ""
	}
	return "copy the master key back (" + shellCommand("mkdir", "-p", "-m", "700", filepath.Dir(to)) + ", " + shellCommand("cp", "-p", from, to) + ") and "
}

// absolute makes a path independent of the node's working directory, if that is known.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return filepath.Clean(path)
}

var plainWord = regexp.MustCompile(`^[\w./:@=+-]+$`)

// shellCommand quotes and joins the words of a command so that it can be pasted into a shell.
func shellCommand(words ...string) string {
	for i, w := range words {
		if !plainWord.MatchString(w) {
			words[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}
	return `run "` + strings.Join(words, " ") + `"`
}
