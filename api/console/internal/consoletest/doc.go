// Package consoletest tests the console's screens against a fake API.
//
// [New] returns a console with all areas, and [Get] and [Post] request its pages as a signed-in
// user. [Pages] runs the checks that hold for every screen over an area's fixtures. The package
// imports all areas, so only external test packages can use it.
package consoletest
