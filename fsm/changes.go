package fsm

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"example.com/belfry/fsm/model"
)

// Limits of the changed members in an audit record.
const (
	maxAuditRows    = 16 // rows of one command that are looked at
	maxAuditChanges = 64
	maxAuditValue   = 200 // characters of one value
)

// touched is a row that a command writes, as it was before; nil: it did not
// exist.
type touched struct{ bucket, key, before []byte }

// auditedBuckets hold what people change, and are compared for the audit log.
var auditedBuckets = [][]byte{bAccount, bKey, bUser, bSecurity, bCertificate, bProfile, bSubscription}

// touch remembers a row before it is written for the first time.
func (t *txn) touch(bucket, k []byte) {
	same := func(x touched) bool { return bytes.Equal(x.bucket, bucket) && bytes.Equal(x.key, k) }
	switch {
	case !slices.ContainsFunc(auditedBuckets, func(b []byte) bool { return bytes.Equal(b, bucket) }):
	case slices.ContainsFunc(t.rows, same):
	case len(t.rows) == maxAuditRows:
		t.rowsCut = true
	default:
		t.rows = append(t.rows, touched{bucket, bytes.Clone(k), bytes.Clone(t.tx.Bucket(bucket).Get(k))})
	}
}

// differences returns the members that the command changed. cut: there are more.
func (t *txn) differences() (out []model.AuditChange, cut bool) {
	out = t.notes
	for _, x := range t.rows {
		out = append(out, compareRows(string(x.bucket), x.before, t.tx.Bucket(x.bucket).Get(x.key))...)
	}
	if t.level() >= model.LevelTwo { // before, the log is what release 0.1 makes of it
		maskChanges(out)
	}
	if len(out) > maxAuditChanges {
		return out[:maxAuditChanges], true
	}
	return out, t.rowsCut
}

// compareRows lists the members in which two versions of a row differ, by
// name. nil is a row that is not there.
func compareRows(kind string, before, after []byte) []model.AuditChange {
	old, now := membersOf(before), membersOf(after)
	object := kind + " " + rowName(old, now)
	names := maps.Clone(old)
	maps.Copy(names, now)
	var out []model.AuditChange
	for _, name := range slices.Sorted(maps.Keys(names)) {
		resealed := name == "headers" && !bytes.Equal(old["sealedHeaders"], now["sealedHeaders"]) // a secret one has another value
		if unsaid[name] || bytes.Equal(old[name], now[name]) && !resealed {
			continue
		}
		out = append(out, model.AuditChange{Object: object, Member: name, Before: memberText(name, old[name]), After: memberText(name, now[name])})
	}
	return out
}

func membersOf(row []byte) map[string]json.RawMessage {
	m := map[string]json.RawMessage{}
	if row != nil {
		m = decodeRow[map[string]json.RawMessage](nil, row)
	}
	// A user of the identity provider has an empty hash, which must not look like a password.
	maps.DeleteFunc(m, func(name string, v json.RawMessage) bool {
		return string(v) == "null" || name == "passwordHash" && string(v) == `""`
	})
	return m
}

// rowName is the id of a row, with its channel before it if it has one.
func rowName(versions ...map[string]json.RawMessage) string {
	for _, m := range versions {
		name := memberText("", m["id"])
		if name == "" {
			name = memberText("", m["username"])
		}
		if channel := memberText("", m["channel"]); channel != "" {
			name = channel + "/" + name
		}
		if name != "" {
			return name
		}
	}
	return ""
}

// unsaid are members that are of no use in the audit log: those that the
// record has anyway, and derived or unreadable ones.
var unsaid = map[string]bool{
	"id": true, "account": true, "channel": true, "createdAt": true, "updatedAt": true, "createdIndex": true, "updatedIndex": true, "createdStep": true, "dataKey": true, "generation": true, "tokensEnded": true, "payloadsGoneBy": true, "editedIndex": true, "chainPem": true,
	"sealedHeaders": true, "spentTokens": true, "refreshIssued": true, "grantedRate": true, "history": true,
	"disabledBy": true, "disabledAt": true, "keptUntil": true, "resumedAt": true, "skipping": true, "rerouted": true, "schemeForms": true, "createdBy": true, "createdByName": true,
}

// masked are members whose values are secret, even sealed or hashed.
var masked = map[string]bool{"hash": true, "passwordHash": true, "secrets": true, "signingSecret": true, "previousSigningSecret": true}

// memberText is a value for people: text as it is, anything else as JSON.
// INV fsm-audit-no-secrets: no secret gets into the audit log, not even in its sealed form.
func memberText(name string, v json.RawMessage) string {
	if v == nil {
		return ""
	}
	if masked[name] {
		return model.AuditMask
	}
	if name == "caCertificates" {
		return cutValue(model.CAText(decodeRow[[]model.CACertificate](bProfile, v)))
	}
	var s string
	if json.Unmarshal(v, &s) != nil {
		s = string(v)
	}
	return cutValue(s)
}

func cutValue(s string) string {
	if r := []rune(s); len(r) > maxAuditValue {
		return string(r[:maxAuditValue]) + "…"
	}
	return s
}

// maskChanges hides the values of profile headers whose names are secret. Records
// of release 0.1 have them, so it is done again when they are read.
func maskChanges(changes []model.AuditChange) {
	for i := range changes {
		if c := &changes[i]; c.Member == "headers" || c.Member == "computedHeaders" {
			c.Before, c.After = model.MaskHeaders(c.Before), model.MaskHeaders(c.After)
		}
	}
}
