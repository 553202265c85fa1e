//go:build drill

package drill

import (
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The conditions in the advice on a damaged file.
const (
	ifTooFew = "If other nodes remain but can never form a majority"
	ifOthers = "If the cluster has other nodes"
	ifAlone  = "If this is the only node"
)

// step finds the commands to run and the flags to add in a message.
var step = regexp.MustCompile(`run "([^"]+)"|with "(--[^"]+)"`)

// lastWords waits for a node to fail, and returns its last message, which must have the text why.
func lastWords(t *testing.T, n *Node, why string) string {
	t.Helper()
	code := n.ExitCode()
	log := strings.TrimSpace(n.Log())
	var last struct {
		Message string `json:"@message"`
	}
	if err := json.Unmarshal([]byte(log[strings.LastIndexByte(log, '\n')+1:]), &last); err != nil || code == 0 || !strings.Contains(last.Message, why) {
		t.Fatalf("%s ended with %d and not with %q: %v", n.Name, code, why, err)
	}
	t.Logf("%s says: %s", n.Name, last.Message)
	return last.Message
}

// operator does what a message says and nothing else.
type operator struct {
	t       *testing.T
	running *Node  // another member; nil: there is none
	backup  string // a file

	noMajority bool // running is the only other node
}

// follow pastes the commands of the advice into a shell, adds its flags to those that
// the node has, and starts the node.
func (o operator) follow(n *Node, advice string) {
	o.t.Helper()
	at := o.running
	advice, alone, _ := strings.Cut(advice, ifAlone)
	advice, others, _ := strings.Cut(advice, ifOthers)
	always, tooFew, _ := strings.Cut(advice, ifTooFew)
	advice = always + others
	if at == nil {
		at, advice = n, always+alone
	}
	if o.noMajority {
		o.recoverFrom(tooFew, at)
	}
	printed := ""
	for _, m := range step.FindAllStringSubmatch(advice, -1) {
		fill := strings.NewReplacer("BACKUP", o.backup, "ADDRESS", at.Peer, "TOKEN", printed)
		if m[1] != "" {
			printed = o.shell(at, fill.Replace(m[1]))
		}
		n.Flags = append(n.Flags, strings.Fields(fill.Replace(m[2]))...)
	}
	if kept, err := filepath.Glob(n.Dir + ".aside-*/config.db"); err != nil || len(kept) == 0 {
		o.t.Fatalf("the old data of %s is not kept: %v", n.Name, err)
	}
	n.Start()
}

// recoverFrom follows the advice to recover one of the remaining nodes, and returns that one.
func (o operator) recoverFrom(advice string, remaining ...*Node) (best *Node) {
	o.t.Helper()
	m := step.FindStringSubmatch(advice)
	if m == nil {
		o.t.Fatalf("no command in %q", advice)
	}
	command := func(n *Node, dir string) string { // --yes stands for the answer at a terminal
		return strings.NewReplacer("ID", n.Name, "DIR", `"`+dir+`"`, "ADDRESS", n.Peer).Replace(m[1]) + " --yes"
	}
	for _, n := range remaining {
		n.Stop()
	}
	latest, shown := -1, regexp.MustCompile(`the events after entry (\d+)`)
	for _, n := range remaining {
		trial := filepath.Join(o.t.TempDir(), "copy") // stands for the answer "no"
		copyDir(o.t, n.Dir, trial)
		if entry, _ := strconv.Atoi(shown.FindStringSubmatch(o.shell(n, command(n, trial)))[1]); entry > latest {
			best, latest = n, entry
		}
	}
	o.shell(best, command(best, best.Dir))
	best.Start()
	best.Ready()
	return best
}

// joinByToken follows advice that names the token in prose, and starts the node.
func (o operator) joinByToken(n *Node, advice string) {
	o.t.Helper()
	const command, flag = "belfry cluster token", "--join-token"
	if !strings.Contains(advice, command) || !strings.Contains(advice, flag) {
		o.t.Fatalf("%s names no token: %s", n.Name, advice)
	}
	n.s.Wait("the others have a leader", func() bool { _, err := n.s.Client(o.running).Nodes(o.t.Context()); return err == nil })
	n.Flags = append(n.Flags, flag, o.shell(o.running, command))
	n.Start()
}

// shell runs a command line against a node, and returns its standard output.
func (o operator) shell(at *Node, line string) string {
	o.t.Helper()
	cmd := exec.CommandContext(o.t.Context(), "sh", "-c", `belfry() { "$0" "$@"; }; `+line, Binary(o.t))
	cmd.Env = append(os.Environ(), "BELFRY_API_KEY="+AdminKey, "BELFRY_URL="+at.URL())
	cmd.Stderr = o.t.Output()
	out, err := cmd.Output()
	if err != nil {
		o.t.Fatalf("%s: %v", line, err)
	}
	return strings.TrimSpace(string(out))
}

// productionNode makes a node without --dev, in a directory whose name a shell would split.
func productionNode(s *Site, name string, flags ...string) *Node {
	n := s.Node(name)
	n.Dir += "'s data"
	n.Flags = append([]string{"--egress-allow", "127.0.0.0/8", "--shutdown-delay", "0s"}, flags...)
	return n
}

// tokenCluster starts three nodes with --auto-tls.
func tokenCluster(t *testing.T, s *Site) []*Node {
	t.Helper()
	first := productionNode(s, "n1", "--bootstrap", "--auto-tls")
	first.Start()
	first.Ready()
	return withTwoMore(t, first)
}

// withTwoMore has two nodes join the first by token.
func withTwoMore(t *testing.T, first *Node) []*Node {
	t.Helper()
	s, ns := first.s, []*Node{first}
	for _, name := range []string{"n2", "n3"} {
		n := productionNode(s, name, "--join-token", operator{t: t}.shell(ns[0], "belfry cluster token"))
		n.Start()
		ns = append(ns, n)
	}
	s.Voters(ns...)
	removeBootstrap(first)
	return ns
}

// removeBootstrap takes the flag out of the settings of a first node, which would not start with it again.
func removeBootstrap(n *Node) {
	n.Flags = slices.DeleteFunc(slices.Clone(n.Flags), func(f string) bool { return f == "--bootstrap" })
}

// withBootstrap returns the flags of a first node whose operator has left --bootstrap in them.
func withBootstrap(n *Node) []string { return slices.Concat(n.Flags, []string{"--bootstrap"}) }

// productionClusters start three nodes in each way that the manual has.
var productionClusters = map[string]func(*testing.T, *Site) []*Node{
	"auto-tls": tokenCluster,
	"own certificates": func(t *testing.T, s *Site) []*Node {
		t.Helper()
		ns, _ := secureCluster(s, newSigner(t, "ca"))
		return ns
	},
}

// damage cuts a file of a node short, and returns what the node says at its next start.
func damage(t *testing.T, n *Node, file string) string {
	t.Helper()
	n.Stop()
	if err := os.Truncate(filepath.Join(n.Dir, file), 10); err != nil {
		t.Fatal(err)
	}
	n.Start()
	return lastWords(t, n, file)
}

// TestDrill_adviceAlone: the only node has a damaged file. Its advice brings back the
// configuration, the secrets, and the pending events if the backup has them.
func TestDrill_adviceAlone(t *testing.T) {
	for name, c := range map[string]struct {
		file          string
		keys          string // from the data directory; empty: --auto-tls
		moves, events bool
	}{
		"auto-tls":                 {file: "outbox.db"},
		"auto-tls at new address":  {file: "config.db", moves: true, events: true},
		"own key":                  {file: "incarnation", keys: "../own.keys", events: true},
		"key in it at new address": {file: "raft/config/raft.db", keys: "etc/own.keys", moves: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := New(t)
			n := productionNode(s, "n1", "--bootstrap")
			mode := "--auto-tls"
			if c.keys != "" {
				keys := filepath.Join(n.Dir, c.keys)
				if err := os.MkdirAll(filepath.Dir(keys), 0o700); err != nil {
					t.Fatal(err)
				}
				mustCommand(t, n, "keys", "create", "--out", keys)
				mode = "--master-key-file=" + keys
			}
			n.Flags = append(n.Flags, mode)
			n.Start()
			n.Ready()
			if c.keys == "" {
				n.Flags = n.Flags[:len(n.Flags)-2] // later starts need neither
			}
			hook, _ := signed(t, s)
			down := s.Webhook()
			down.Answer(http.StatusServiceUnavailable)
			s.Subscribe("pending", down.URL())
			pending := s.Load("pending", n)
			s.Wait("events are pending", func() bool { return pending.Accepted() > 5 })
			pending.Pause()
			o := operator{t: t, backup: filepath.Join(s.Dir(), "one.backup")}
			mustCommand(t, n, "backup", "save", "--out", o.backup, "--events="+strconv.FormatBool(c.events))
			if c.moves {
				n.Peer = s.Address()
			}

			o.follow(n, damage(t, n, c.file))
			s.Voters(n)
			down.Answer(http.StatusOK)
			if c.events {
				pending.Settled(down)
			}
			load := s.Load("reports", n)
			s.Wait("events are accepted", func() bool { return load.Accepted() > 5 })
			load.Settled(hook)
		})
	}
}

// TestDrill_adviceAmongThree: the node that has --bootstrap is damaged, at its old address and at
// one where no member looks for it. Then another is removed, and the last is left by a recovery.
func TestDrill_adviceAmongThree(t *testing.T) {
	for name, start := range productionClusters {
		t.Run(name, func(t *testing.T) {
			s := New(t)
			ns := start(t, s)
			hook, _ := signed(t, s)
			load := s.Load("reports", ns...)
			o, flags := operator{t: t, running: ns[2]}, withBootstrap(ns[0])
			for _, peer := range []string{ns[0].Peer, s.Address()} {
				ns[0].Peer, ns[0].Flags = peer, flags
				o.follow(ns[0], damage(t, ns[0], "outbox.db"))
				s.Voters(ns...)
			}

			s.Wait("n2 is removed", func() bool { return s.Client(ns[2]).RemoveNode(t.Context(), "n2") == nil || !ns[1].Alive() })
			o.follow(ns[1], lastWords(t, ns[1], "was removed"))
			s.Voters(ns...)
			load.Settled(hook)

			for _, n := range ns {
				n.Kill()
			}
			recoverNode(t, ns[0])
			ns[0].Start()
			ns[0].Ready()
			ns[2].Start()
			o.running = ns[0]
			o.follow(ns[2], lastWords(t, ns[2], "which the recovery replaced"))
			s.Voters(ns[0], ns[2])
		})
	}
}

// TestDrill_adviceLostDisk: with --auto-tls, --bootstrap and --join, a node comes back without its
// disk at a new address. Taking the members out of --join would create a second cluster.
func TestDrill_adviceLostDisk(t *testing.T) {
	s := New(t)
	ns := tokenCluster(t, s)
	hook, _ := signed(t, s)
	load := s.Load("reports", ns...)
	n, flags := ns[0], withBootstrap(ns[0])
	for _, join := range []string{"SELF," + ns[1].Peer, ns[1].Peer + ",SELF"} {
		n.Kill()
		n.Wipe()
		n.Peer = s.Address()
		n.Flags = append([]string{"--join", strings.Replace(join, "SELF", n.Peer, 1)}, flags...)
		from := len(n.Log())
		n.Start()
		s.Wait("the log names the token", func() bool { return strings.Contains(n.Log()[from:], "with --join-token and a token from") })
		n.Kill()
		operator{t: t, running: ns[1]}.joinByToken(n, n.Log()[from:])
		s.Voters(ns...)
	}
	load.Settled(hook)
}

// TestDrill_adviceLostFounder: with --auto-tls and no --join, the first node loses its disk twice
// and moves to where no member calls it. The second time, it had --bootstrap removed as its log says.
func TestDrill_adviceLostFounder(t *testing.T) {
	s := New(t)
	ns := tokenCluster(t, s)
	hook, _ := signed(t, s)
	load := s.Load("reports", ns...)
	n, flags, o := ns[0], withBootstrap(ns[0]), operator{t: t, running: ns[1]}
	n.Flags = slices.Clone(flags)
	const called = "a node of an existing cluster is contacting it"
	n.Kill()
	n.Wipe()
	n.Start()
	lastWords(t, n, called)
	n.Peer = s.Address()
	n.Start()
	o.joinByToken(n, lastWords(t, n, called))
	s.Voters(ns...)

	n.Flags = slices.DeleteFunc(flags, func(f string) bool { return strings.Contains(n.Log(), "remove "+f+" from") })
	n.Kill()
	n.Wipe()
	n.Peer = s.Address()
	from := len(n.Log())
	n.Start()
	n.ExitCode()
	o.joinByToken(n, n.Log()[from:])
	s.Voters(ns...)
	load.Settled(hook)
}

// TestDrill_adviceAllMoved: with --auto-tls too, --join finds members that all have new addresses.
func TestDrill_adviceAllMoved(t *testing.T) {
	s := New(t)
	ns := tokenCluster(t, s)
	hook, _ := signed(t, s)
	load := s.Load("reports", ns...)
	for _, n := range ns {
		n.Kill()
	}
	for _, n := range ns {
		n.Peer = s.Address()
		n.Start()
	}
	const advice = "start this one with --join and the peer address of a running one"
	s.Wait("the logs say what to do", func() bool {
		return strings.Contains(ns[0].Log(), advice) && strings.Contains(ns[1].Log(), advice)
	})
	for _, n := range ns[:2] {
		n.Kill()
		n.Flags = append(n.Flags, "--join", ns[2].Peer)
		n.Start()
	}
	s.Voters(ns...)
	s.Wait("events are accepted", func() bool { return load.Accepted() > 5 })
	load.Settled(hook)
}

// TestDrill_adviceKeyFiles: damaged certificates and master keys cost no node its data.
func TestDrill_adviceKeyFiles(t *testing.T) {
	s := New(t)
	ns := tokenCluster(t, s)
	hook, _ := signed(t, s)
	load := s.Load("reports", ns...)
	for i, file := range []string{"tls/ca.pem", "tls/node.pem", "tls/members"} {
		ns[i].Kill()
		if err := os.Truncate(filepath.Join(ns[i].Dir, file), 10); err != nil {
			t.Fatal(err)
		}
		ns[i].Start()
		s.Voters(ns...)
	}
	if advice := damage(t, ns[0], "master.keys"); !strings.Contains(advice, "the master key file of another node") {
		t.Fatal("the node names no remedy")
	}
	copyDir(t, filepath.Join(ns[1].Dir, "master.keys"), ns[0].Dir)
	ns[0].Start()
	s.Voters(ns...)
	load.Settled(hook)
}
