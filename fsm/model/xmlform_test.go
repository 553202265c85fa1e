package model

import "testing"

func TestXMLForm(t *testing.T) {
	t.Parallel()
	others := map[string]string{"VOICE_VIDEO DELIVERY": "reportResponse results", "ZALO DELIVERY": "ZaloReportRequest results", "RCS CAP_CHECK": "CapabilityCheckAsyncResult "}
	n := 0
	for _, c := range Channels() {
		for _, e := range c.Events {
			root, item, ok := XMLForm(c.Name, e)
			if !ok {
				if root != "" || item != "" {
					t.Errorf("%s %s has no form, but names: %s, %s", c.Name, e, root, item)
				}
				continue
			}
			n++
			if Batches(c.Name, e) != (item != "") {
				t.Errorf("%s %s has the item %q: only a list has one", c.Name, e, item)
			}
			if want, special := others[c.Name+" "+e]; special && root+" "+item != want || !special && e+" "+root+" "+item != "DELIVERY DeliveryReports result" {
				t.Errorf("%s %s: <%s>, <%s>", c.Name, e, root, item)
			}
		}
	}
	if n != len(xmlReports)+len(others) {
		t.Errorf("%d events have an XML form, want one of each of the %d channels and the others", n, len(xmlReports))
	}
	for _, name := range []string{"EMAIL", "WHATSAPP", "VKONTAKTE", "TELEX"} {
		if _, _, ok := XMLForm(name, "DELIVERY"); ok {
			t.Errorf("%s has an XML form", name)
		}
	}
}
