package node

import (
	"context"
	"fmt"
	"path/filepath"

	"example.com/belfry/cmd/internal/node/internal/archive"
	"example.com/belfry/cmd/internal/node/internal/archive/sink"
)

// archiveFile has how far the history is archived.
const archiveFile = "archive.json"

// openArchive starts the history archive, if there is one. It comes before the dispatcher, so
// that it stops after the last delivery has ended.
func (n *Node) openArchive() error {
	if n.cfg.HistoryArchive == "" {
		return nil
	}
	var to archive.Sink = sink.NewFolder(n.cfg.HistoryArchive, n.cfg.NodeID)
	if name, prefix, ok := n.cfg.ArchiveBucket(); ok {
		bucket, err := sink.OpenBucket(name, prefix)
		if err != nil {
			return fmt.Errorf("--history-archive: %w", err)
		}
		n.closers.add("archive connections", func(context.Context) error { bucket.Close(); return nil })
		to = bucket
	}
	n.archive = archive.New(archive.Options{
		NodeID: n.cfg.NodeID, Path: filepath.Join(n.cfg.DataDir, archiveFile), Attempts: n.attempts, Unmatched: n.unmatched,
		Sink: to, Payloads: n.cfg.HistoryArchivePayloads, Ready: n.servesHistory,
		Caller: n.cluster.Caller(), Peers: n.members.others, Logger: n.log.Named("archive"), Registerer: n.reg,
	})
	n.handle(n.archive.Handlers())
	n.log.Info("archiving the history", "to", n.cfg.HistoryArchive, "payloads", n.cfg.HistoryArchivePayloads)
	n.run("history archive", n.archive.Run)
	return nil
}
