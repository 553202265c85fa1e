//go:build chaos

package bench

import (
	"flag"
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

var (
	fleetHosts    = flag.Int("hosts", 2000, "of the fleets")
	fleetRounds   = flag.Int("fleet-rounds", 3, "of 7 s or of -lasting; a difference of a few percent takes ten or more to show")
	firstRate     = flag.Int("from", 1600, "the rate at which a search begins")
	knownHighest  = flag.Int("highest", 0, "the rate that the overload doubles; 0: search for it")
	overloadPosts = flag.Int("posts", 5000, "the most posts that wait for an answer in an overload; beyond them the rate falls")
	lastingFor    = flag.Duration("lasting", 2*time.Minute, "how long a round of Figures_lasting is")
	overloadFor   = flag.Duration("overload", time.Minute, "how long the overload lasts")
)

// mixedFleet has every kind of host that uses TLS.
func mixedFleet(skew float64) Fleet {
	f := UsualFleet(*fleetHosts)
	f.TLS, f.HTTP, f.KeepAlive, f.Skew = []string{tlsECDSA, tlsRSA}, []string{http1, http2}, []time.Duration{5 * time.Second, 75 * time.Second}, skew
	return f
}

// fleetNodes starts nodes that trust the hosts by --webhook-ca, so that the profiles have
// default settings. It also returns their flags, which a rival needs too.
func fleetNodes(t *testing.T, nodes int, f Fleet) (trial, []string) {
	t.Helper()
	authority, file := must(NewAuthority(f.TLS, nil)), filepath.Join(t.TempDir(), "ca.pem")
	must(0, os.WriteFile(file, authority.roots, 0o600))
	flags := []string{"--webhook-ca", file}
	_, o := open(t, nodes, f.Load(), flags...)
	o.Load, o.Authority, o.Duration, o.Rounds = f.Load(), authority, 7*time.Second, *fleetRounds
	return o, flags
}

// openFleet starts the nodes for a fleet, and the reference or the rival if they are compared.
func openFleet(t *testing.T, nodes int, f Fleet, compared bool) trial {
	t.Helper()
	o, flags := fleetNodes(t, nodes, f)
	if compared {
		compare(t, &o, nodes, flags...)
	}
	return o
}

func searching(o trial) trial {
	o.Highest, o.Rate, o.Duration = true, *firstRate, 5*time.Second
	return o
}

func aim(met bool) string {
	if met {
		return "met"
	}
	return "missed"
}

func cpuOf(r *Round) float64 { return 1000 * r.CPUSecondsPer1000 }

// fleetRow has the columns of fleetHeading.
func fleetRow(name string, r *Round) string {
	return fmt.Sprintf("| %s | %.1f / %.1f ms | %.1f; %.1f | %.0f µs | %.0f MiB | %.1f KB |", name,
		r.Arrival.P50, r.Arrival.P99, r.HandshakesPer100, r.ResumedPer100, cpuOf(r), r.OwnMiB, r.DiskBytesPerEvent/1000)
}

const fleetHeading = "| | post to arrival, p50 / p99 | handshakes per 100 events; resumed | CPU per event | memory | disk writes per event |\n| --- | --- | --- | --- | --- | --- |"

// TestFigures_fleet compares one node with the reference at 1,000 events a second.
func TestFigures_fleet(t *testing.T) {
	for _, c := range []struct {
		name  string
		nodes int
		fleet Fleet
	}{{"usual", 1, UsualFleet(*fleetHosts)}, {"mixed", 1, mixedFleet(0)}, {"skewed", 1, mixedFleet(1)}, {"three", 3, UsualFleet(*fleetHosts)}} {
		t.Run(c.name, func(t *testing.T) {
			r := measure(t, openFleet(t, c.nodes, c.fleet, true))
			b, ref := &r.Belfry.Round, &r.Reference.Round
			p99, cpu, memory := b.Arrival.P99/ref.Arrival.P99, cpuOf(b)/cpuOf(ref), b.OwnMiB/ref.OwnMiB
			fmt.Printf("%s\n%s\n%s\n", fleetHeading, fleetRow(c.name+", belfry", b), fleetRow(c.name+", "+other(), ref))
			if *rival == "" && c.nodes == 1 {
				// Hosts that close their connections cost every sender more than 10.
				fmt.Printf("| aims | p99 %.1f times (4: %s) | %.1f (10: %s), %.2f times | %.2f times (1.8: %s) | %.2f times (1.5: %s) | |\n",
					p99, aim(p99 <= 4), b.HandshakesPer100, aim(b.HandshakesPer100 <= 10), b.HandshakesPer100/ref.HandshakesPer100, cpu, aim(cpu <= 1.8), memory, aim(memory <= 1.5))
			}
		})
	}
}

// TestFigures_highest finds the highest rate that holds a p99 under a second for a minute.
func TestFigures_highest(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint("nodes=", nodes), func(t *testing.T) {
			o := searching(openFleet(t, nodes, UsualFleet(*fleetHosts), true))
			o.Confirm = UsualConfirmation
			r := measure(t, o)
			fmt.Printf("%s\n%s\n%s\nratio of the highest rates: %.2f\n", fleetHeading,
				fleetRow(fmt.Sprintf("belfry on %d, %d/s", nodes, r.Belfry.Rate), &r.Belfry.Round),
				fleetRow(fmt.Sprintf("%s, %d/s", other(), r.Reference.Rate), &r.Reference.Round), r.Ratio)
		})
	}
}

// TestFigures_overload posts twice the highest rate. How much is delivered is a figure; an
// election, a loss or a refusal that does not say when to retry is a failure.
func TestFigures_overload(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint("nodes=", nodes), func(t *testing.T) {
			o := searching(openFleet(t, nodes, UsualFleet(*fleetHosts), false))
			o.Connections = *overloadPosts
			var all run
			defer all.close()
			must(0, all.open(t.Context(), o.Options))
			must(0, all.warmUp(t.Context()))
			s, highest := all.subjects[0], *knownHighest
			if highest == 0 {
				must(0, search(t.Context(), s))
				found := newSearchReport(o.Load, s).Belfry
				writeSteps(os.Stdout, "belfry", found)
				if highest = found.Rate; highest == 0 {
					t.FailNow()
				}
			} else { // a search would have opened its connections
				must(0, s.measure(t.Context(), plan{rate: highest, length: o.Duration}))
			}
			r := must(s.round(t.Context(), s, plan{rate: 2 * highest, length: *overloadFor}))
			showOverload(nodes, highest, o.Fleet, &r)
			if r.Lost > 0 || r.Elections > 0 || r.Processes != nodes || r.Unaccepted > 0 {
				t.Errorf("%d deliveries lost, %d elections, metrics of %d nodes, receiver %d times out of descriptors", r.Lost, r.Elections, r.Processes, r.Unaccepted)
			}
			for _, kind := range r.Refusals {
				if !kind.RetryAfter || kind.Status != http.StatusTooManyRequests && kind.Status != http.StatusServiceUnavailable {
					t.Errorf("refused: %s; the first refusal: %s", kind, r.Refusal)
				}
			}
		})
	}
}

func showOverload(nodes, highest int, f Fleet, r *Round) {
	const window = 5
	seconds := max(window, int(overloadFor.Seconds()))
	bySecond := append(slices.Clone(r.BySecond), make([]int, seconds)...)
	// share is of what the healthy hosts get at the highest rate.
	share := func(from, to int) (sum float64) {
		for _, n := range bySecond[from:to] {
			sum += float64(n)
		}
		return sum / float64(to-from) / (float64(highest*(100-f.FailingShare-f.HangingShare)) / 100)
	}
	whole, worst := share(0, seconds), math.Inf(1)
	for i := range seconds - window + 1 {
		worst = min(worst, share(i, i+window))
	}
	fmt.Println("| nodes | highest rate | posted; accepted | delivered, of the highest rate; worst 5 s | elections | refusals | drained in | CPU; disk writes per event | memory |\n| --- | --- | --- | --- | --- | --- | --- | --- | --- |")
	fmt.Printf("| %d | %d/s | %d; %d/s | %.2f (0.8: %s); %.2f | %d | %v | %d s | %.0f µs; %.1f KB | %.0f MiB |\nanswers: p50 %.0f ms, p99 %.0f ms; deliveries by second: %v\n", nodes, highest,
		(r.Accepted+r.Refused)/seconds, r.Accepted/seconds, whole, aim(whole > 0.8), worst, r.Elections, r.Refusals, max(0, len(r.BySecond)-seconds), cpuOf(r), r.DiskBytesPerEvent/1000, r.OwnMiB, r.Answer.P50, r.Answer.P99, r.BySecond)
}

// TestFigures_hosts shows what ten times the hosts cost. Hosts that close every connection show the
// price of a resumed handshake. The fleets do not take turns: their connections would need too many descriptors.
func TestFigures_hosts(t *testing.T) {
	closing := UsualFleet(*fleetHosts)
	closing.KeepAlive = []time.Duration{10 * time.Millisecond}
	var all []*Round
	rows := fleetHeading
	for _, f := range []Fleet{UsualFleet(*fleetHosts), closing, UsualFleet(10 * *fleetHosts)} {
		name := fmt.Sprintf("%d hosts, keep-alive %s", f.Hosts, f.KeepAlive[0])
		t.Run(name, func(t *testing.T) {
			o := openFleet(t, 1, f, false)
			o.Rounds = min(2, o.Rounds)
			r := &measure(t, o).Belfry.Round
			all, rows = append(all, r), rows+"\n"+fleetRow(name, r)
		})
	}
	fmt.Println(rows)
	if len(all) == 3 {
		usual, resumed, many := all[0], all[1], all[2]
		price := (cpuOf(resumed) - cpuOf(usual)) * 100 / (resumed.HandshakesPer100 - usual.HandshakesPer100)
		fmt.Printf("ten times the hosts cost %.0f µs more per event; a resumed handshake costs %.0f µs (%s)\n", cpuOf(many)-cpuOf(usual), price, aim(cpuOf(many)-cpuOf(usual) <= price))
	}
}

// TestFigures_outage has a third of the hosts hang for a minute, on a node with 1 GiB.
func TestFigures_outage(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "1GiB")
	f := UsualFleet(*fleetHosts)
	f.Outage = time.Minute
	o := openFleet(t, 1, f, false)
	o.Rounds = 1
	r := measure(t, o).Belfry
	writeOutages(os.Stdout, r)
	got := r.Rounds[0].Outage
	fmt.Printf("%.0f MiB; a p99 under a second: %s\n", r.OwnMiB, aim(max(got.During.P99, got.Draining.P99) < milliseconds(arrivalLimit)))
}

// TestFigures_lasting compares long rounds. Each subject has new processes for each, and the
// machine to itself: the retries and idle connections of one would count for the tail of the other.
func TestFigures_lasting(t *testing.T) {
	own := builtBinary(t)
	defer func() { *binary = own }()
	for _, c := range []struct{ nodes, rate int }{{1, 1500}, {3, usualRate}} {
		t.Run(fmt.Sprint("nodes=", c.nodes), func(t *testing.T) {
			var rounds [2][]Round
			for i := range 2 * *fleetRounds {
				t.Run(fmt.Sprint(i), func(t *testing.T) {
					rounds[i%2] = append(rounds[i%2], lastingRound(t, [...]string{own, *rival}[i%2], c.nodes, c.rate))
				})
			}
			b, base := resultOf(rounds[0], rounds[0]), resultOf(rounds[1], rounds[1])
			b.Rounds, base.Rounds = rounds[0], rounds[1]
			writeTable(os.Stdout, "BELFRY", b, other(), base, b.over(base))
		})
	}
}

// lastingRound measures new nodes of a build, or the reference if build is empty.
func lastingRound(t *testing.T, build string, nodes, rate int) Round {
	t.Helper()
	f := UsualFleet(*fleetHosts)
	if build != "" {
		*binary = build
		o := openFleet(t, nodes, f, false)
		o.Rate, o.Duration, o.Rounds = rate, *lastingFor, 1
		return measure(t, o).Belfry.Round
	}
	o := optionsOf(f.Load())
	o.Rate, o.Duration, o.Authority = rate, *lastingFor, must(NewAuthority(f.TLS, nil))
	var alone run
	defer alone.close()
	must(0, alone.addReference(t.Context(), o, referenceOn(t, 0)))
	s := alone.subjects[0]
	must(0, s.measure(t.Context(), o.warmUp()))
	return must(s.round(t.Context(), s, o.plan()))
}
