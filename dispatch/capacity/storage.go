package capacity

const (
	// pendingBytes is the most memory that a pending delivery takes: 150 bytes, and 110 for an event id of the client.
	pendingBytes = 260
	// deadLetterBytes is the memory of a dead letter.
	deadLetterBytes = 90
	// maxDeadLetters is the most that --max-dead-letters may be.
	maxDeadLetters = 100_000_000
	// pendingDiskBytes is what a pending delivery is assumed to take on disk. Larger ones meet --min-free-disk first.
	pendingDiskBytes = 1 << 10

	// maxDisk is the most of a file system that counts. A larger one is likely to be shared.
	maxDisk = 256 << 30
	// A disk that is small, or does not tell its size, gets these.
	minHistoryBytes   = 1 << 30
	minUnmatchedBytes = 256 << 20
	minDeadBytes      = 1 << 30
	// countStep is the least limit on a number of deliveries, and what such limits are rounded down to.
	countStep = 100_000
)

// Storage are the limits on what a node keeps.
type Storage struct {
	HistoryBytes, UnmatchedBytes, DeadLetterBytes int64
	DeadLetters                                   int
	Backlog                                       int // pending deliveries, without the reserve of 50% above it
}

// StorageFor returns the limits for a node with that much memory, of which outboxBytes are --memory-budget. disk is
// the size of its file system, or 0 if that is unknown. Free space does not count, so that a restart changes nothing.
//
// The history gets 5/16 of the disk, and so does the outbox, which leaves room for the outbox's snapshot.
func StorageFor(memory, outboxBytes, disk int64) Storage {
	disk = min(disk, maxDisk) >> 30 << 30 // volumes of one nominal size differ a little
	left := spareMemory(memory, outboxBytes)
	count := func(n int64) int { return int(max(countStep, n-n%countStep)) }
	backlog := left / 2 / (pendingBytes * 3 / 2)
	onDisk := int64(maxDisk)
	if disk > 0 {
		onDisk = disk
	}
	return Storage{
		HistoryBytes:    max(minHistoryBytes, disk/4),
		UnmatchedBytes:  max(minUnmatchedBytes, disk/16),
		DeadLetterBytes: max(minDeadBytes, disk/8),
		DeadLetters:     count(min(left/16/deadLetterBytes, maxDeadLetters)),
		Backlog:         count(min(backlog, onDisk/8/pendingDiskBytes)),
	}
}
