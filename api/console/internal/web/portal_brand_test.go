package web

import "testing"

func TestPortal_brand(t *testing.T) {
	t.Parallel()
	if got := (rgb{0x76, 0x76, 0x76}).contrast(rgb{255, 255, 255}); got < 4.54 || got > 4.55 {
		t.Errorf("#767676 on white has %.3f, want 4.54", got)
	}
	for _, brand := range []rgb{{}, {255, 255, 255}, {255, 255, 0}, {0, 0, 255}} {
		for _, s := range []shades{lightShades, darkShades} {
			if text, wash := s.accent(brand); min(text.contrast(wash), text.contrast(s.sheet)) < minContrast {
				t.Errorf("%s becomes %s, which cannot be read on %s or %s", brand, text, wash, s.sheet)
			}
		}
	}
	if text, _ := lightShades.accent(rgb{0, 0, 255}); text != (rgb{0, 0, 255}) {
		t.Errorf("a readable blue became %s", text)
	}
}
