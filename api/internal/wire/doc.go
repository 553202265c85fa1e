// Package wire defines the JSON types that the server (api) and the client
// (api/client) share. Both export them through aliases, so field names and types are
// public API.
//
// A body has a type on each side only where the two need different things: the server
// tells an absent field from a zero one, holds a secret in model.Secret, or omits a
// field that the command line always prints.
package wire
