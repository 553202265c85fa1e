// Package model defines the types of belfry's configuration: entities such as [Account],
// [Subscription] and [Profile] with their validation, [Error] with its stable codes, and the
// redacting [Secret].
//
// It imports only the standard library and its subpackage scheme, holds no state and does no
// I/O. The JSON tags of the entities define their format on disk and in the raft log; the HTTP
// API has its own wire types.
package model
