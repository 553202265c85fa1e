//go:build browser

package signing_test

import (
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
)

func TestMain(m *testing.M) { consoletest.RunWithBrowser(m) }

func TestBrowser_screens(t *testing.T) { pages().TestInBrowser(t) }
