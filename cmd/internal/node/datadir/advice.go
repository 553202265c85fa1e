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
)

// Advise completes the error that stops a node. It adds WithRemedy's remedy, and replaces
// the advice to give up the data directory with the commands for the node's settings.
func Advise(err error, c config.Config) error {
	if err == nil {
		return nil
	}
	dir := absolute(c.DataDir)
	s := steps{cfg: c, dir: dir, aside: dir + ".aside-" + time.Now().UTC().Format("20060102T150405Z")}
	err = WithRemedy(err, c.DataDir)
	err = reworded{err, datafile.AdviceRejoin, s.moveAside() + " Then " + s.join()}
	// Damaged files cannot tell whether other nodes exist, let alone whether they work.
	return reworded{err, datafile.AdviceDamaged, s.moveAside() +
		" If other nodes remain but can never form a majority again, as in a cluster of two, first " + datafile.AdviceRecover + "." +
		" If the cluster has other nodes, " + s.join() + "." +
		" If this is the only node, " + s.restore()}
}

// reworded is an error whose general advice is replaced with one that fits.
type reworded struct {
	error
	general, fitting string
}

// Error implements error.
func (e reworded) Error() string {
	text := strings.Replace(e.error.Error(), e.general, e.fitting, 1)
	return strings.ReplaceAll(text, e.general, "do the same") // several layers may have given it
}

// Unwrap gives the error as it was.
func (e reworded) Unwrap() error { return e.error }

// steps words what an operator does to a node whose data directory moves from dir to aside.
type steps struct {
	cfg        config.Config
	dir, aside string
}

// moveAside begins with the service: restarted with --bootstrap and no data, it could create a cluster.
func (s steps) moveAside() string {
	return "stop the node's service and move the data directory aside: " + run("mv", s.dir, s.aside) +
		" (or remount its volume there), and keep it until the cluster works."
}

func (s steps) join() string {
	if s.cfg.AutoTLS {
		return run("belfry", "cluster", "token") + ` on a running node and start this one with "--join-token TOKEN"`
	}
	start := `start this node with "--join ADDRESS", the peer address of a running node`
	if s.cfg.MasterKeyFile == "" { // with --dev, it gets the cluster's
		return start
	}
	return s.copyBack(s.cfg.MasterKeyFile) + start
}

func (s steps) restore() string {
	keys := cmp.Or(s.cfg.MasterKeyFile, filepath.Join(s.dir, MasterKeyFile))
	flags := `"--bootstrap"`
	if s.cfg.AutoTLS {
		flags = `"--bootstrap --auto-tls" and no join token`
	}
	restore := run("belfry", "backup", "restore", "--file", "BACKUP", "--node-id", s.cfg.NodeID, "--data-dir", s.dir,
		"--peer-addr", cmp.Or(s.cfg.PeerAdvertise, s.cfg.PeerAddr), "--master-key-file", s.moved(keys))
	return fmt.Sprintf("%s, then %sstart it with %s. The old directory has the only copy of whatever no backup has", restore, s.copyBack(keys), flags)
}

// moved returns where a file is once the data directory has been moved aside.
func (s steps) moved(path string) string {
	path = absolute(path)
	if name, inside := strings.CutPrefix(path, s.dir+string(filepath.Separator)); inside {
		return filepath.Join(s.aside, name)
	}
	return path
}

// copyBack is the step that returns the master key file to its place, if it has moved.
func (s steps) copyBack(keys string) string {
	from, to := s.moved(keys), absolute(keys)
	if from == to {
		return ""
	}
	return "copy the master key back (" + run("mkdir", "-p", "-m", "700", filepath.Dir(to)) + ", " + run("cp", "-p", from, to) + ") and "
}

// absolute makes a path independent of the node's working directory, if that is known.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return filepath.Clean(path)
}

var plainWord = regexp.MustCompile(`^[\w./:@=+-]+$`)

// run words a command so that it can be pasted into a shell.
func run(words ...string) string {
	for i, w := range words {
		if !plainWord.MatchString(w) {
			words[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}
	return `run "` + strings.Join(words, " ") + `"`
}
