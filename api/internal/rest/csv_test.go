package rest

import (
	"net/http"
	"testing"
)

func TestExportForm(t *testing.T) {
	t.Parallel()
	for accept, want := range map[string]ExportForm{
		"": FormPage, "*/*": FormPage, "application/json": FormPage, "text/csv": FormCSV, "application/x-ndjson": FormNDJSON, "text/csv, */*;q=0.8": FormCSV,
		"text/csv;q=0.5, application/x-ndjson": FormNDJSON, "application/json, text/csv": FormPage, "application/json;q=0.2, text/csv;q=0.3": FormCSV,
		"text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8": FormPage, "text/csv;q=0": FormPage, "text/csv;q=x": FormPage, ";;": FormPage, "text/*": FormPage,
	} {
		r := &Request{HTTP: &http.Request{Header: http.Header{"Accept": {accept}}}}
		if got := r.ExportForm(); got != want {
			t.Errorf("%q: %q, want %q", accept, got, want)
		}
	}
}

func TestUnarmed(t *testing.T) {
	t.Parallel()
	for cell, want := range map[string]string{
		"": "", " ": " ", "a=1": "a=1", "=1": "'=1", "+1": "'+1", "-1": "'-1", "@a": "'@a", "\t=1": "'\t=1", "\rx": "'\rx", "\n=1": "'\n=1", "  =1": "'  =1",
		"＝1": "'＝1", "＋1": "'＋1", "－1": "'－1", "＠a": "'＠a", "'=1": "'=1", "é=1": "é=1", "\xff=1": "\xff=1",
	} {
		if got := unarmed(cell); got != want {
			t.Errorf("%q: %q, want %q", cell, got, want)
		}
	}
}
