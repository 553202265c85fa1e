package accounts

import (
	"encoding/json"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// LogRecord writes an audit record as one line, with the fields of the API and its account.
func LogRecord(log hclog.Logger, record model.AuditRecord) {
	a := auditWire(record)
	fields := []any{"account", record.Account, "index", a.Index, "at", a.At, "actor", a.Actor, "action", a.Action, "object", a.Object}
	for _, f := range [][2]string{{"actorName", a.ActorName}, {"actorFrom", a.ActorFrom}, {"requestId", a.RequestID}} {
		if f[1] != "" {
			fields = append(fields, f[0], f[1])
		}
	}
	if len(a.Changes) > 0 {
		fields = append(fields, "changes", loggedChanges{a.Changes})
	}
	if a.MoreChanges {
		fields = append(fields, "moreChanges", true)
	}
	log.Info("audit record", fields...)
}

// loggedChanges are JSON in both formats of the log, so users' text cannot begin a line.
type loggedChanges struct{ list []client.AuditChange }

// MarshalJSON returns the list.
func (c loggedChanges) MarshalJSON() ([]byte, error) { return json.Marshal(c.list) }

// String returns the list as JSON.
func (c loggedChanges) String() string {
	b, _ := c.MarshalJSON() // plain strings: cannot fail
	return string(b)
}
