package console

// Asking are the options of a select that has no default. Where there are several, the first
// asks for a choice: a browser sends it when nobody has made one.
func (c choice) Asking(text string) []option {
	if len(c.Options) < 2 {
		return c.Options
	}
	return append([]option{{"", text}}, c.Options...)
}
