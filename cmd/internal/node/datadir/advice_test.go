package datadir

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/config"
	"example.com/belfry/fsm/datafile"
)

// INV datafile-advice-keeps-data.
func TestAdvise(t *testing.T) {
	t.Parallel()
	const (
		move    = "mv /d /d.aside|"
		token   = "belfry cluster token|--join-token TOKEN|"
		join    = "--join ADDRESS|"
		damaged = move + "belfry cluster recover --node-id ID --data-dir DIR --peer-addr ADDRESS|"
		restore = "belfry backup restore --file BACKUP --node-id n1 --data-dir /d --peer-addr n1:1 --master-key-file "
		ownKey  = "mkdir -p -m 700 /d/etc|cp -p /d.aside/etc/k /d/etc/k|"
	)
	quoted, stamp := regexp.MustCompile(`"(.*?)"`), regexp.MustCompile(`-\d{8}T\d{6}Z`)
	for name, c := range map[string]struct {
		err  error
		cfg  config.Config
		want string // all that is quoted
	}{
		"damaged with auto-tls": {
			raftstore.ErrDamaged,
			config.Config{DataDir: "/d/", AutoTLS: true},
			damaged + token + restore + "/d.aside/master.keys|mkdir -p -m 700 /d|cp -p /d.aside/master.keys /d/master.keys|--bootstrap --auto-tls|",
		},
		"key beside it": {raftstore.ErrDamaged, config.Config{DataDir: "/d", MasterKeyFile: "/d.keys"}, damaged + join + restore + "/d.keys|--bootstrap|"},
		"key in it":     {raftstore.ErrDamaged, config.Config{DataDir: "/d", MasterKeyFile: "/d/etc/k"}, damaged + ownKey + join + restore + "/d.aside/etc/k|" + ownKey + "--bootstrap|"},
		"said twice":    {datafile.Suspect(raftstore.ErrDamaged), config.Config{DataDir: "/d", MasterKeyFile: "/k"}, damaged + join + restore + "/k|--bootstrap|"},
		"removed":       {cluster.ErrRemoved, config.Config{DataDir: "/d", AutoTLS: true}, move + token},
		"superseded":    {cluster.ErrSuperseded, config.Config{DataDir: "/d", Dev: true}, move + join},
		"put back":      {cluster.ErrPutBack, config.Config{DataDir: "/a b's"}, `mv '/a b'\''s' '/a b'\''s.aside'|` + join},
		"disk full":     {datafile.Suspect(syscall.ENOSPC), config.Config{DataDir: "/d"}, ""},
		"none":          {nil, config.Config{DataDir: "/d"}, ""},
	} {
		c.cfg.NodeID, c.cfg.PeerAddr, c.cfg.PeerAdvertise = "n1", "0.0.0.0:1", "n1:1"
		err := Advise(Advise(c.err, c.cfg), c.cfg) // as when a part fails during the start
		var got strings.Builder
		for _, m := range quoted.FindAllStringSubmatch(stamp.ReplaceAllString(fmt.Sprint(err), ""), -1) {
			got.WriteString(m[1] + "|")
		}
		if !errors.Is(err, c.err) || got.String() != c.want {
			t.Errorf("%s: %v\n got %s\nwant %s", name, err, &got, c.want)
		}
	}
}
