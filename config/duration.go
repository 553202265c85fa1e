package config

import (
	"errors"
	"math"
	"regexp"
	"time"
)

var (
	errDuration = errors.New("must be a duration such as 300ms, 30s, 24h or 7d")
	// withDays splits a duration into its sign, its days and the rest.
	withDays = regexp.MustCompile(`^([-+]?)([0-9.]+)d(.*)$`)
)

// ParseDuration is like [time.ParseDuration], but the text may begin with days of 24 hours, as in
// 7d or 1d12h. Its error completes a sentence that begins with the name of the setting.
func ParseDuration(text string) (time.Duration, error) {
	if m := withDays.FindStringSubmatch(text); m != nil {
		asHours, err := time.ParseDuration(m[2] + "h")
		if err != nil || asHours > math.MaxInt64/24 {
			return 0, errDuration
		}
		text = m[1] + (24 * asHours).String() + m[3]
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		return 0, errDuration
	}
	return d, nil
}
