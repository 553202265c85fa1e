package events_test

import (
	"slices"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/events"
)

func pages() consoletest.Pages {
	return consoletest.Pages{
		Area:     events.Area(),
		Fixtures: slices.Concat(eventFixtures(), erasureFixtures(), expressionFixtures(), ownEventFixtures()),
	}
}

func TestPages(t *testing.T) { pages().Test(t) }

func BenchmarkPages(b *testing.B) { pages().Benchmark(b) }
