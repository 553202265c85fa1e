package node

import (
	"context"
	"fmt"
	"path/filepath"

	"example.com/belfry/cmd/internal/bucket"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/history/archive"
)

// archiveFile has how far the history is archived.
const archiveFile = "archive.json"

// openArchive starts the history archive, if there is one. It comes before the dispatcher, so
// that it stops after the last delivery has ended.
func (n *Node) openArchive() error {
	if n.cfg.HistoryArchive == "" || n.identity.Drill() {
		return nil
	}
	var to archive.Sink = archive.NewFolder(n.cfg.HistoryArchive, n.cfg.NodeID)
	if place, err := config.ParseBucketURL(n.cfg.HistoryArchive); err == nil { // or it is a directory
		b, err := bucket.Open(place)
		if err != nil {
			return fmt.Errorf("--history-archive: %w", err)
		}
		n.closers.add("archive connections", func(context.Context) error { b.Close(); return nil })
		to = b
	}
	n.archive = archive.New(archive.Options{
		NodeID: n.cfg.NodeID, Path: filepath.Join(n.cfg.DataDir, archiveFile), Attempts: n.attempts, Unmatched: n.unmatched, KeepsNoUnmatched: n.cfg.UnmatchedBytes == 0,
		Sink: to, Payloads: n.cfg.HistoryArchivePayloads, Ready: n.servesHistory, StopWithin: n.cfg.DrainTimeout / exportWaitDivisor, Now: n.cluster.Now,
		Caller: n.cluster.Caller(), Peers: n.members.others, Logger: n.log.Named("archive"), Registerer: n.identity.MetricsUnlessDrill(n.reg),
	})
	n.handle(n.archive.Handlers())
	n.log.Info("archiving the history", "to", n.cfg.HistoryArchive, "payloads", n.cfg.HistoryArchivePayloads)
	n.run("history archive", n.identity.UnlessDrill(n.archive.Run))
	return nil
}
