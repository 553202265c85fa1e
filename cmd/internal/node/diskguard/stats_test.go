package diskguard

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/belfry/cmd/internal/node/datadir"
)

func TestDropHistoryIfFull_statistics(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		free, size int
		kept       bool
	}{{startBytes, startBytes, true}, {startBytes - 1, startBytes - 1, true}, {startBytes - 1, startBytes, false}} {
		d := (&fakeVolume{volume: volume{free: int64(tt.free)}}).dir(0)
		d.Path = t.TempDir()
		write(t, 1, d.Path, datadir.ConfigFile)
		write(t, tt.size, d.Path, datadir.StatsFile)
		d.DropHistoryIfFull()
		if info, err := os.Stat(filepath.Join(d.Path, datadir.StatsFile)); err != nil || (info.Size() > 0) != tt.kept {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}
