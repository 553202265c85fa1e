package capacity

// StatsBytes returns how much of a process's memory the statistics may use: an eighth, from 16 MiB
// to 2 GiB. A month of 10,000 accounts that are busy every minute takes about 130 MB.
func StatsBytes(memory int64) int { return int(max(16<<20, min(memory/8, 2<<30))) }
