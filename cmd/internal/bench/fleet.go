package bench

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// MaxHosts is the largest fleet.
	MaxHosts = 100_000
	// MaxAnswer is the longest median response time. With it, one response in 16,000 exceeds
	// the default timeout of a profile.
	MaxAnswer = time.Second
	// MaxSkew gives the first host 83 % of the events.
	MaxSkew = 3

	// answerSpread is the standard deviation of the logarithm of the response times:
	// their p99 is four times the median.
	answerSpread = 0.6

	tlsECDSA, tlsRSA, tlsNone = "ecdsa", "rsa", "none"
	http1, http2              = "1.1", "2"
)

// Fleet is a load as in production: many accounts, each with a host of its own.
type Fleet struct {
	Hosts int `json:"hosts"` // 0: no fleet, and the rest is ignored
	// The hosts take the combinations of TLS, HTTP and KeepAlive in turn.
	TLS       []string        `json:"tls"`
	HTTP      []string        `json:"http"`
	KeepAlive []time.Duration `json:"keepAliveNs"`
	Answer    time.Duration   `json:"answerNs"` // the median
	// Of 100 hosts, FailingShare return 503 and HangingShare never respond.
	FailingShare int `json:"failingShare"`
	HangingShare int `json:"hangingShare"`
	// Outage is how long a further OutageShare of 100 hosts hang in each round. With 0 there is no
	// outage.
	Outage      time.Duration `json:"outageNs,omitempty"`
	OutageShare int           `json:"outageShare,omitempty"`
	// Skew gives the n-th host 1/n^Skew of the events of the first.
	Skew float64 `json:"skew"`
}

// UsualFleet has the defaults of the flags.
func UsualFleet(hosts int) Fleet {
	return Fleet{
		Hosts: hosts, TLS: []string{tlsECDSA}, HTTP: []string{http1}, KeepAlive: []time.Duration{75 * time.Second},
		Answer: 300 * time.Millisecond, FailingShare: 3, HangingShare: 2, OutageShare: 33,
	}
}

// Load is what the fleet gets unless flags say otherwise: posts of ten events with ids, for
// profiles with default settings.
func (f Fleet) Load() Load {
	return Load{Fleet: f, Connections: 256, Rate: usualRate, Batch: 10, Payload: 1024, EventIDs: true, Accounts: f.Hosts, Destinations: 1, FanOut: 1}
}

func (f Fleet) validate() error {
	among := func(list []string, choices ...string) bool {
		return len(list) > 0 && !slices.ContainsFunc(list, func(s string) bool { return !slices.Contains(choices, s) })
	}
	switch {
	case !among(f.TLS, tlsECDSA, tlsRSA, tlsNone):
		return errors.New("--tls must be one or more of ecdsa, rsa and none")
	case !among(f.HTTP, http1, http2):
		return errors.New("--http must be 1.1, 2 or both")
	case len(f.kinds()) == 0 && len(f.KeepAlive) > 0:
		return errors.New("--http 2 requires TLS: add ecdsa or rsa to --tls")
	case len(f.KeepAlive) == 0 || slices.Min(f.KeepAlive) <= 0:
		return errors.New("--keep-alive must be above 0")
	case f.Answer < 0 || f.Answer > MaxAnswer:
		return fmt.Errorf("--answer must be between 0s and %s, got %s", MaxAnswer, f.Answer)
	case min(f.FailingShare, f.HangingShare) < 0 || f.FailingShare > 99-f.HangingShare:
		return errors.New("--failing-share and --hanging-share must be at least 0, and together at most 99")
	case f.Outage < 0 || f.Outage > MaxOutage:
		return fmt.Errorf("--outage must be between 0s and %s, got %s", MaxOutage, f.Outage)
	case f.Outage > 0 && (f.OutageShare < 1 || f.OutageShare > 99-f.HangingShare-f.FailingShare):
		return errors.New("--outage-share must be at least 1, and with --failing-share and --hanging-share at most 99")
	case !(f.Skew >= 0 && f.Skew <= MaxSkew):
		return fmt.Errorf("--skew must be between 0 and %d, got %v", MaxSkew, f.Skew)
	}
	return nil
}

// kind is what a host does with its connections.
type kind struct {
	tls, http string
	keepAlive time.Duration
}

func (f Fleet) kinds() (all []kind) {
	for _, keepAlive := range f.KeepAlive {
		for _, version := range f.HTTP {
			for _, key := range f.TLS {
				if key != tlsNone || version == http1 { // nodes speak HTTP/2 only over TLS
					all = append(all, kind{key, version, keepAlive})
				}
			}
		}
	}
	return all
}

// path is that of a host's webhook. It tells the receiver how to respond.
func (f Fleet) path(host int) string {
	// The stride gives a small fleet its share too, and keeps the busiest host healthy.
	switch place := host * 61 % 100; {
	case place >= 100-f.HangingShare:
		return hangPath
	case place >= 100-f.HangingShare-f.FailingShare:
		return failPath
	case f.Outage > 0 && place >= 100-f.HangingShare-f.FailingShare-f.OutageShare:
		return outagePath
	}
	return healthyPath
}

func answerTime(median time.Duration) time.Duration {
	return time.Duration(float64(median) * math.Exp(answerSpread*rand.NormFloat64())) //nolint:gosec // no secret
}

// traffic has, for each host, the weight of the hosts up to it.
type traffic []float64

func (f Fleet) traffic() traffic {
	t, sum := make(traffic, f.Hosts), 0.0
	for i := range t {
		sum += math.Pow(float64(i+1), -f.Skew)
		t[i] = sum
	}
	return t
}

// host is random, but follows from the number of the event: nothing is stored, and all
// subjects get the same load. The first events visit every host once.
func (t traffic) host(event int) int {
	if event < len(t) {
		return event
	}
	x := rand.NewPCG(uint64(event), uint64(event)).Uint64() //nolint:gosec // not negative
	i, _ := slices.BinarySearch(t, float64(x>>11)/(1<<53)*t[len(t)-1])
	return i
}
