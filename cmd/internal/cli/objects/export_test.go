package objects

// Private constants that the tests of whole commands use.
const (
	EnvFromKey = envFromKey
	MaxUpdates = maxUpdates
)

// PathOf returns the URL path of the kind with this name.
func PathOf(kind string) string { return kindByName(kind).path }
