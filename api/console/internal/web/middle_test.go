package web

import (
	"strings"
	"testing"
)

func TestMiddle(t *testing.T) {
	t.Parallel()
	short := strings.Repeat("x", middleFrom-1)
	for text, want := range map[string]string{
		short:                    "<bdi>" + short + "</bdi>",
		short + "<":              `<bdi class="middle"><span>xxxxxxxxxxxx</span><span>xxxxxxx&lt;</span></bdi>`,
		"<заказы>-europe-000001": `<bdi class="middle"><span>&lt;заказы&gt;-europ</span><span>e-000001</span></bdi>`,
		short + "заказы":         "<bdi>" + short + "заказы</bdi>",
	} {
		if got := string(middle(text)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
