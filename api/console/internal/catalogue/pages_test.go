package catalogue_test

import (
	"slices"
	"testing"

	"example.com/belfry/api/console/internal/catalogue"
	"example.com/belfry/api/console/internal/consoletest"
)

func pages() consoletest.Pages {
	return consoletest.Pages{
		Area:     catalogue.Area(),
		Fixtures: slices.Concat(eventTypeFixtures(), channelFixtures()),
	}
}

func TestPages(t *testing.T) { pages().Test(t) }

func BenchmarkPages(b *testing.B) { pages().Benchmark(b) }
