package setup_test

import (
	"net/http"
	"slices"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/setup"
)

func pages() consoletest.Pages {
	return consoletest.Pages{
		Area:     setup.Area(),
		Fixtures: slices.Concat(setupFixtures(), comparisonFixtures(), renewalFixtures(), ownChannelFixtures(), defaultsFixtures(), endpointFixtures()),
		Statuses: []int{http.StatusUnprocessableEntity},
	}
}

func TestPages(t *testing.T) { pages().Test(t) }

func BenchmarkPages(b *testing.B) { pages().Benchmark(b) }
