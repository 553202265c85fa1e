// Package fakeapi is a fake of the public API for the console's tests, with the sample data that
// several areas share. It imports no part of the console, so every test can use it.
package fakeapi
