// Package browsertest drives the console in a headless Chromium, with one tab per test. It checks
// accessibility with axe-core and records the requests and errors of each page. Its code has the
// build tag browser, and only tests use it.
package browsertest
