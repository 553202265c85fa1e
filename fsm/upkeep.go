package fsm

import "slices"

// upkeep are the commands that decide nothing about who is let in or what an event matches.
var upkeep = []tag{tagAuditReveal, tagAuditReplay, tagAuditSigning, tagAuditSignings, tagCompareSecrets, tagRenewToken, tagSetPartitions, tagSetFeatureLevel, tagRewrapDataKeys, tagTidyAuditLogs, tagEraseDeleted, tagAdvanceErasures}

// IsUpkeep reports whether an encoded command may be answered before the other nodes have
// applied it. Every other one is in effect on all nodes first.
func IsUpkeep(cmd []byte) bool {
	return len(cmd) >= 2 && cmd[0] == commandFormat && slices.Contains(upkeep, tag(cmd[1]))
}
