// Package wire locates the plain fields of a profile, its numbers and texts, in the JSON types
// of api/client. The API, configuration files and the console loop over [PlainFields], so a new
// field needs no conversion code in any of them.
package wire
