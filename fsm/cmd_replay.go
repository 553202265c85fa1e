package fsm

// AuditReplay records that a caller of another account opened this one, had its deliveries
// sent again, or cancelled that. None of this changes the configuration.
type AuditReplay struct {
	Header
	Account string `json:"account"`
	Action  string `json:"action"` // "replay.start", …
	ID      string `json:"id"`     // of the replay or the delivery
}

func (AuditReplay) tag() tag { return tagAuditReplay }

func (c AuditReplay) record() (account, action, object string) { return c.Account, c.Action, c.ID }

func (c AuditReplay) apply(t *txn) (any, error) {
	return nil, t.account(c.Account)
}
