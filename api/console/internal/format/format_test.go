package format

import "testing"

func TestNumbers(t *testing.T) {
	t.Parallel()
	for in, want := range map[any]string{0: "0", 999: "999", 1000: "1\u202f000", -1234567: "-1\u202f234\u202f567", "1234.50": "1\u202f234.50", uint64(42): "42"} {
		if got := Number(in); got != want {
			t.Errorf("number(%v) = %q, want %q", in, got, want)
		}
	}
	all, nearly, none := 1.0, 0.99999, 0.0
	if Percent(&all) != "100 %" || Percent(&nearly) != "99.99 %" || Percent(&none) != "0 %" || Percent(new(1e-6)) != "0.01 %" || Percent(new(0.9996)) != "99.96 %" || Percent(nil) != "–" {
		t.Errorf("percent: %s %s %s %s", Percent(&all), Percent(&nearly), Percent(&none), Percent(nil))
	}
	for in, want := range map[float64]string{1.25: "1.2 ms", 12.4: "12 ms", 1500: "1.5 s", 90_000: "1 min 30 s"} {
		if got := Milliseconds(in); got != want {
			t.Errorf("milliseconds(%v) = %q, want %q", in, got, want)
		}
	}
}
