package openapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func hook(name, media, body string) string {
	return fmt.Sprintf(`'%s':{'post':{'operationId':'%[1]s.id','requestBody':{'content':{'%s':{%s}}}}}`, name, media, body)
}

func warningsOf(schemas string, hooks ...string) ([]string, error) {
	doc := `{'webhooks':{` + strings.Join(hooks, ",") + `},'components':{'schemas':{` + schemas + `}}}`
	_, warnings, err := Read([]byte(strings.NewReplacer("'", `"`, "@", "#/components/schemas/").Replace(doc)), NamesOperationID)
	return warnings, err
}

func TestRead_warningsNameTypesAndPlaces(t *testing.T) {
	t.Parallel()
	const far = `{'$ref':'far.json'}`
	got, err := warningsOf(`'A':{'not':{'$ref':'@B'}},'B':{'allOf':[`+strings.Repeat(far+",", maxPlaces)+far+`]},'Unused':{'type':1}`,
		hook("a", "json", `'schema':{'$ref':'@A'}`), hook("b", "json", `'schema':{'items':{'$ref':'@B'}}`), hook("c", "multipart/form-data", `'schema':{}`),
		`'d':{'$ref':'d.yaml'},'e':{'$ref':'#/webhooks/e'},'f':{'post':{'operationId':'f','requestBody':{'$ref':'#/none'}}}`)
	if diff := cmp.Diff([]string{
		"event type a.id: not depends on a schema that may accept more than the document does, so it is not checked (at #/components/schemas/A/not)",
		"event types a.id, b.id: $ref far.json is outside the document and was not fetched, so any value is accepted there: bundle the document to include it " +
			"(at #/components/schemas/B/allOf/0, #/components/schemas/B/allOf/1, #/components/schemas/B/allOf/2 and 1 more)",
		"event type c.id: multipart bodies are not sent, so the schema describes the event's JSON payload (at #/webhooks/c/post/requestBody/content/multipart~1form-data)",
		"event type d: $ref d.yaml is outside the document and was not fetched, so the webhook was skipped: bundle the document to include it (at #/webhooks/d)",
		"event type e: more than 32 references follow each other, so the webhook was skipped (at #/webhooks/e)",
		"event type f: $ref #/none was not found in the document, or not only once, so there is no schema or example (at #/webhooks/f/post/requestBody)",
	}, got); diff != "" || err != nil {
		t.Error(diff, err)
	}
	if _, err := warningsOf("", `'d':{'$ref':'d.yaml'}`); err == nil || !strings.Contains(err.Error(), "d.yaml is outside") {
		t.Errorf("a document with all its webhooks in other files: %v", err)
	}
}

func TestRead_oneCauseHidesNoOther(t *testing.T) {
	t.Parallel()
	for n, rest := range map[int]string{maxPerKind + 1: "event type t10.id: $ref 10.json", 300: "t19.id and 280 more: more of the same kind"} {
		var hooks []string
		for i := range n {
			hooks = append(hooks, hook(fmt.Sprint("t", i), "json", fmt.Sprintf(`'schema':{'$ref':'%d.json'}`, i)))
		}
		got, err := warningsOf("", append(hooks, hook("last", "json", `'example':[]`))...)
		if err != nil || len(got) != maxPerKind+2 || !strings.Contains(got[maxPerKind], rest) || !strings.Contains(got[maxPerKind+1], "last.id: an example") {
			t.Errorf("%d files: %q, %v", n, got, err)
		}
	}
}

func TestRead_bodyThatIsNoObject(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ schema, want, warning string }{
		{`{'$ref':'@List'}`, `{"required":["id"]}`, "one of its items"},
		{`{'type':'array'}`, `{}`, "one of its items"},
		{`{'type':'string'}`, `{"type":"string"}`, "would reject every event"},
		{`{'type':['array','object']}`, `{"type":["array","object"]}`, ""},
		{`{'$ref':'@Item','type':'string'}`, `{"$ref":"#/$defs/Item","$defs":{"Item":{"required":["id"]}}}`, ""},
	} {
		event, warnings := imported(t, v30, `'schema':`+c.schema, `'schemas':{'List':{'type':'array','items':{'$ref':'@Item'}},'Item':{'required':['id']}}`)
		if string(event.Schema) != c.want || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
			t.Errorf("%s became %s, with warnings %q", c.schema, event.Schema, warnings)
		}
	}
}
