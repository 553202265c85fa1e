// Package e2e has only tests. They run whole nodes in this process, on real sockets and in real
// time, and use them as operators and clients do: through settings, files, the API and the console.
// Tests that need a node's private parts, and the simulations, are in the parent folder.
package e2e
