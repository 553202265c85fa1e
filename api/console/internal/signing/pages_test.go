package signing_test

import (
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/signing"
)

func pages() consoletest.Pages {
	return consoletest.Pages{
		Area:     signing.Area(),
		Fixtures: signingFixtures(),
	}
}

func TestPages(t *testing.T) { pages().Test(t) }
