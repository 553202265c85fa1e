package openapi

import (
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// hookNamed is a webhook that has the name in every source, and in its other texts.
func hookNamed(name string) string {
	return fmt.Sprintf(`%[1]s:{"post":{"operationId":%[1]s,"summary":%[1]s,"tags":[%[1]s],"requestBody":{"content":{"application/json":
		{"schema":{"properties":{"type":{"const":%[1]s},"id":{"$ref":"#/components/schemas/id"}}}}}}}}`, quote(name))
}

// One odd name costs one warning, and a node accepts what is left.
func TestRead_oddNames(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("a", model.MaxEventName)
	for _, c := range []struct{ hooks, want, warning string }{
		{hookNamed("Order was shipped"), "Order_was_shipped", `renamed from "Order was shipped"`},
		{hookNamed(" {dataType} 100% #~(new)\x1b\n"), "dataType_100_new", "renamed"},
		{hookNamed("order.*"), "order.", "renamed"},
		{hookNamed(longest), longest, ""},
		{hookNamed(longest + "a"), "", "1 to 128 ASCII"},
		{hookNamed("größe.geändert"), "", "not valid"},
		{hookNamed("..."), "", "not valid"},
		{hookNamed(""), "", "skipped"},
		{hookNamed("order paid"), "", `webhook "order_paid" has the name order_paid`},
		{`"?":{"post":{}}`, "", "skipped"},
		{hookNamed("a") + `,"a!":{"$ref":"#/webhooks/a"}`, "a", `webhook "a" has the name a`},
	} {
		for _, source := range []string{"", NamesKey, NamesOperationID, NamesGitHub, NamesField + "type"} {
			doc := `{"components":{"schemas":{"id":{"type":"string"}}},"webhooks":{` + c.hooks + "," + hookNamed("order_paid") + `}}`
			events, warnings, err := Read([]byte(doc), source)
			var names []string
			for _, e := range events {
				names = append(names, e.Name)
			}
			if err != nil || strings.Join(names, " ") != strings.TrimSpace(c.want+" order_paid") {
				t.Errorf("%.30s by %q: got %q, %v", c.hooks, source, names, err)
			}
			if len(warnings) != min(len(c.warning), 1) || !strings.Contains(strings.Join(warnings, ""), c.warning) {
				t.Errorf("%.30s by %q: warnings %q, want %q", c.hooks, source, warnings, c.warning)
			}
			var v model.Violations
			model.ChannelChange{Name: "SHOP", Events: events}.Validate(&v)
			if err := v.Err(); err != nil {
				t.Errorf("%.30s by %q: %v", c.hooks, source, err)
			}
		}
	}
}
