package bench

import "testing"

// maxGrowth is how much a figure of the soak may rise from its third quarter to the fourth.
const maxGrowth = 0.1

// growth compares the medians of the last two quarters of samples, which are evenly spaced.
func growth(samples []float64) (third, fourth float64, grows bool) {
	n := len(samples) / 4
	last := samples[len(samples)-2*n:]
	third, fourth = median(n, func(i int) float64 { return last[i] }), median(n, func(i int) float64 { return last[n+i] })
	return third, fourth, fourth > third*(1+maxGrowth)
}

func TestGrowth(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		at    func(i int) int
		grows bool
	}{
		"fills in the first half": {func(i int) int { return min(i, 120) }, false},
		"a sawtooth":              {func(i int) int { return 100 + 10*(i%12) }, false},
		"a spike at the end":      {func(i int) int { return 100 + 900*(i/230) }, false},
		"at the limit":            {func(i int) int { return 100 + 10*(i/180) }, false},
		"above it":                {func(i int) int { return 100 + 11*(i/180) }, true},
		"a leak below a sawtooth": {func(i int) int { return 100 + 10*(i%12) + i/2 }, true},
	} {
		samples := make([]float64, 240)
		for i := range samples {
			samples[i] = float64(tt.at(i))
		}
		if third, fourth, grows := growth(samples); grows != tt.grows {
			t.Errorf("%s: from %v to %v, grows: %v", name, third, fourth, grows)
		}
	}
}
