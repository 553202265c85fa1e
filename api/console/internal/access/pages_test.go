package access_test

import (
	"slices"
	"testing"

	"example.com/belfry/api/console/internal/access"
	"example.com/belfry/api/console/internal/consoletest"
)

func pages() consoletest.Pages {
	return consoletest.Pages{
		Area:     access.Area(),
		Fixtures: slices.Concat(accountFixtures(), signingFixtures(), portalFixtures(), quotaFixtures(), keyFixtures(), userFixtures(), staffFixtures(), auditFixtures(), deletedFixtures()),
	}
}

func TestPages(t *testing.T) { pages().Test(t) }

func BenchmarkPages(b *testing.B) { pages().Benchmark(b) }
