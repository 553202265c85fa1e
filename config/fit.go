package config

import (
	"math"
	"slices"
)

// Auto is the value of a limit that the node is to choose for its machine. It is written as "auto".
const Auto = math.MinInt

const autoText = "auto"

// Fit returns c with each limit that is Auto replaced by its value in sized, and listed in Fitted.
func (c Config) Fit(sized Config) Config {
	for _, f := range table {
		if f.auto(&c) {
			f.value(&c).Set(f.value(&sized))
			c.Fitted = append(slices.Clip(c.Fitted), f.flag)
		}
	}
	return c
}

// auto reports whether the field is a limit that is still to be chosen.
func (f *field) auto(c *Config) bool { return f.fixed != "" && f.value(c).Int() == Auto }
