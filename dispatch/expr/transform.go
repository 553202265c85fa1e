package expr

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"cel.dev/cel-go/common/types"
)

// Transform is the transform of a profile. It is safe for concurrent use. The nil Transform
// changes nothing.
type Transform struct {
	program program
	suffix  string
}

// NewTransform returns the transform with this source, or nil if it is empty. It compiles nothing.
func NewTransform(source string) *Transform {
	if source == "" {
		return nil
	}
	sum := sha256.Sum256([]byte(source))
	return &Transform{program{source: source, maxCost: MaxTransformCost}, "_" + hex.EncodeToString(sum[:6])}
}

// Check reports why the transform cannot be stored.
func (t *Transform) Check() error {
	if t == nil {
		return nil
	}
	checked, err := t.program.check()
	if err == nil && checked.OutputType().Kind() == types.BoolKind {
		return errors.New(`must return a payload, such as {"id": payload.messageId}: a condition belongs in the filter of a subscription`)
	}
	return err
}

// Run returns the payload to send for an event.
//
// INV expr-transform-deterministic: the same transform and event always give the same bytes.
func (t *Transform) Run(in *Input) (json.RawMessage, error) {
	if t == nil {
		return in.source.Payload, nil
	}
	out, err := t.program.eval(in)
	switch {
	case err == nil:
		return in.encode(out)
	case missing(err):
		return nil, fmt.Errorf(`%w: for a field that only some events have, write payload.?name.orValue("")`, err)
	}
	return nil, err
}

// WebhookID is the webhook-id under which a request is sent once it is transformed. It
// depends on the transform, because an id stands for one body.
func (t *Transform) WebhookID(id string) string {
	if t == nil {
		return id
	}
	return id + t.suffix
}

// RevisionID is like WebhookID, but gives another id for each revision above 0, because a node of an
// earlier release may have sent another body under the usual id. revision is the highest Input.Revision of
// the request's events.
func (t *Transform) RevisionID(id string, revision int) string {
	if revision > 0 {
		id += "_" + strconv.Itoa(revision)
	}
	return t.WebhookID(id)
}
