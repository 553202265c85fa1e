// Package web is the console's kit: the code that every screen needs.
//
// A [Server] routes a request to a [Screen], checks its session, scope and form token, and passes
// a [Visit] to the screen's handler. The handler calls the API through [Visit.API] and returns an
// [Answer]: a page or a redirect. The package also has forms ([Form]), lists, confirmations,
// downloads, the status line, the portal's addresses and the static files. It imports no area.
package web
