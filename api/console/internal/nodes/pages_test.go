package nodes_test

import (
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/nodes"
)

func pages() consoletest.Pages {
	return consoletest.Pages{
		Area:     nodes.Area(),
		Fixtures: clusterFixtures(),
	}
}

func TestPages(t *testing.T) { pages().Test(t) }

func BenchmarkPages(b *testing.B) { pages().Benchmark(b) }
