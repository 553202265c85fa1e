package openapi

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"example.com/belfry/fsm/model"
)

// nameParts matches the runs of characters between the spaces and signs that an event name cannot
// have. It also matches letters outside ASCII, because a name would lose its meaning without them.
var nameParts = regexp.MustCompile(`[\pL\pM\pN._/:-]+`)

// namer gives each webhook of a document a valid name of its own.
type namer struct {
	*document
	source string
	// owners maps each event name to the webhook that gets it.
	owners map[string]*node
}

// newNamer reserves the names as they are written, so that a renamed webhook never takes another's name.
func newNamer(d *document, source string, hooks []*node) namer {
	n := namer{d, source, map[string]*node{}}
	for _, item := range hooks {
		if op := d.operation(item); op != nil {
			if name, err := n.written(item, op); err == nil && n.owners[name] == nil {
				n.owners[name] = item
			}
		}
	}
	return n
}

// name returns the name of a webhook's event type, or "" if the webhook is skipped. It warns if the
// webhook is skipped or renamed.
func (n namer) name(item, op *node) string {
	written, err := n.written(item, op)
	if err != nil {
		n.warn(item, "the webhook was skipped, because %s: add one, or take the names from elsewhere", err)
		return ""
	}
	name := strings.Join(nameParts.FindAllString(written, -1), "_")
	if model.CheckEventName(name) != "" {
		n.warn(item, "the webhook was skipped, because its name is not valid: use 1 to %d ASCII letters, digits and . / - _ :, with a letter or digit among them", model.MaxEventName)
		return ""
	}
	if owner := n.owners[name]; owner != nil && owner != item {
		n.warn(item, "the webhook was skipped, because webhook %q has the name %s: rename one, or take the names from elsewhere", owner.name, name)
		return ""
	}
	if name != written {
		n.warn(item, "renamed from %q, because a name may contain only letters, digits and . / - _ :", written)
	}
	n.owners[name] = item
	return name
}

// written returns a webhook's name as the document has it, taken from the place that n.source selects.
func (n namer) written(item, op *node) (string, error) {
	if field, ok := strings.CutPrefix(n.source, NamesField); ok {
		if values := n.refs.allowed(n.content(op).get("schema"), field); len(values) == 1 && values[0].Str != "" {
			return values[0].Str, nil
		}
		return "", fmt.Errorf("its payload has no field %s with a single allowed value", field)
	}
	id := op.value("operationId").Str
	switch {
	case n.source == "" || n.source == NamesKey:
		return item.name, nil
	case id == "":
		return "", errors.New("it has no operationId")
	case n.source == NamesGitHub:
		// pull-request/review-requested is the event pull_request with the action review_requested.
		return strings.NewReplacer("-", "_", "/", ".").Replace(id), nil
	}
	return id, nil
}
