package model

import "time"

// DeletedAccount is an account that was deleted and whose audit log is still kept. It is
// stored from feature level three on. CreatedAt is when its log was closed, from which the
// retention counts: DeletedAt, or the upgrade if an earlier release deleted it.
type DeletedAccount struct {
	ID        string    `json:"id"`
	Name      string    `json:"name,omitempty"`
	DeletedAt time.Time `json:"deletedAt"`
	// DeletedBy is the name of the actor; empty: it is not known.
	DeletedBy string `json:"deletedBy,omitempty"`
	// End is a log index after its last record, and not after the first one of the next
	// account with its id.
	End     uint64 `json:"end"`
	Records int    `json:"records"`
	Meta
}

// AuditOwners says whose records are meant among the accounts that have had one id.
type AuditOwners uint8

// The owners of audit records.
const (
	AuditOfCurrent AuditOwners = iota // the account that has the id now
	AuditOfDeleted                    // those that had it
	AuditOfAll
)

// AuditQuery selects audit records.
type AuditQuery struct {
	Account string
	Of      AuditOwners
	In      Period
}
