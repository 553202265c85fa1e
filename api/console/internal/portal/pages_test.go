package portal_test

import (
	"slices"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/portal"
)

func pages() consoletest.Pages {
	return consoletest.Pages{
		Area:     portal.Area(),
		Fixtures: slices.Concat(endpointFixtures(), webhookFixtures(), recoveryFixtures()),
	}
}

func TestPages(t *testing.T) { pages().Test(t) }

func BenchmarkPages(b *testing.B) { pages().Benchmark(b) }
