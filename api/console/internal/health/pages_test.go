package health_test

import (
	"slices"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/health"
)

func pages() consoletest.Pages {
	return consoletest.Pages{
		Area:     health.Area(),
		Fixtures: slices.Concat(overviewFixtures(), incidentFixtures(), healthFixtures()),
	}
}

func TestPages(t *testing.T) { pages().Test(t) }

func BenchmarkPages(b *testing.B) { pages().Benchmark(b) }
