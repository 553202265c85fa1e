package web

import (
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

func TestSlug(t *testing.T) {
	t.Parallel()
	full := strings.Repeat("a", slugMost)
	for text, want := range map[string]string{"Größe: Łódź & Zürich!": "grosse-lodz-zurich", "配信 12": "", "..": "", "Заказы SMS": "sms", full: full, full + "b": full} {
		if got := Slug(text); got != want {
			t.Errorf("slug(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestPropose_findsAFreeID(t *testing.T) {
	t.Parallel()
	for taken, want := range map[int]string{0: "a", 1: "a-2", 2: "a-3", 1000: "a-1001", 2 * numberMost: fmt.Sprint("a-", numberMost)} {
		f, reads := NewForm(), 0
		Propose(f, "id", "a", func(id string, _ client.Read) (any, error) {
			reads++
			n := 1
			_, _ = fmt.Sscanf(id, "a-%d", &n)
			if n > taken {
				return nil, model.Errorf(model.CodeNotFound, "free")
			}
			return id, nil
		})
		if got := f.Value("id"); got != want || reads > 40 {
			t.Errorf("%d taken: %q after %d reads, want %q", taken, got, reads, want)
		}
	}
}
