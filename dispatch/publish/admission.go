package publish

import (
	"math"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// Defaults of Admission.
const (
	DefaultAccountRate       = 20_000
	DefaultMaxAccountBacklog = 2_000_000
	DefaultMaxBacklog        = 4_000_000
	DefaultDeadLetters       = 1_000_000
	DefaultDeadBytes         = 1 << 30

	// maxRates is how many accounts' rates are remembered. A forgotten one
	// starts again with a full bucket.
	maxRates = 10_000
	// rateIdle is how long an unused one is kept, unless its bucket takes longer to fill.
	rateIdle = 10 * time.Second
	// keepFor is how long after its Retry-After a refused request of several accounts finds its room kept.
	keepFor = 10 * time.Second
	// backlogReserve is the fraction 1/n of MaxBacklog that may wait beyond it,
	// for accounts below their share.
	backlogReserve = 2
	// backlogWait is the Retry-After of a refusal because of the backlog, in
	// seconds: a backlog takes longer than one to shrink.
	backlogWait = 30
)

// Admission limits what a node accepts. What it refuses is answered with an
// error, never dropped.
type Admission struct {
	// AccountRate is how many events per second one account may send to this
	// node. The burst always admits a request of the largest size. 0:
	// DefaultAccountRate.
	AccountRate int
	// MaxAccountBacklog and MaxBacklog limit the pending deliveries of one
	// account and of all. The request that crosses a limit is still accepted
	// whole. At the limit of all, accounts below their share of it continue
	// until half as many again are pending. At the limit of an account, only
	// destinations that have their share of it are full, see spill. 0:
	// DefaultMaxAccountBacklog, DefaultMaxBacklog.
	MaxAccountBacklog, MaxBacklog int
	// DeadLetters limits the dead letters of all accounts. At the limit, an account that has its share is refused, see
	// refuseDead. 0: DefaultDeadLetters, DefaultDeadBytes.
	DeadLetters outbox.Load
	// Disk returns nil while there is room on the disk, else an error with
	// CodeUnavailable. nil: not checked.
	Disk func() error
}

// backlog reports pending deliveries. It is an outbox.Set.
type backlog interface {
	// Backlog returns the pending deliveries of an account, and of all.
	Backlog(account string) (own, all int)
	// Share is how many each account may have pending when all may have total.
	Share(total int) int
}

// admission accepts or refuses a request before any work is done for it.
type admission struct {
	Admission
	backlog backlog

	mu    sync.Mutex // makes one bucket for an account
	rates *cache.Expiring[string, *bucket]
}

// bucket is the rate of one account.
//
// INV publish-batch-gets-its-turn: an account that takes each token as it comes does not keep out a
// request that it shares with others.
type bucket struct {
	*rate.Limiter
	kept atomic.Pointer[keptRoom]
}

// keptRoom is what requests of one account leave for a refused one of several accounts.
type keptRoom struct {
	events int
	until  time.Time
}

// keeps returns how many events are kept for a request of several accounts.
func (b *bucket) keeps(now time.Time) int {
	if k := b.kept.Load(); k != nil && now.Before(k.until) {
		return k.events
	}
	return 0
}

func newAdmission(a Admission, b backlog) *admission {
	fills := event.MaxBatchEvents * time.Second / time.Duration(max(1, a.AccountRate))
	return &admission{Admission: a, backlog: b, rates: cache.NewExpiring[string, *bucket](maxRates, max(rateIdle, fills))}
}

// admit returns nil, or why a request is refused now. Its events may belong to
// several accounts and are admitted together or not at all. Below the reserve of
// the backlog, spill decides which destinations are full.
//
// INV publish-refusal-takes-nothing: a request over a limit is refused as a
// whole, with the time after which to try again.
func (g *admission) admit(es []*event.Event) error {
	if len(es) == 0 {
		return nil
	}
	if g.Disk != nil {
		if err := g.Disk(); err != nil {
			return err
		}
	}
	if es[0].Channel == event.ChannelOperator { // a notice may tell of these very limits
		return nil
	}
	now := time.Now()
	parts := partsOf(len(es), func(i int) string { return es[i].Account })
	counted := make([]*rate.Reservation, 0, len(parts))
	for _, p := range parts {
		r, err := g.admitPart(now, p, len(parts) > 1)
		if err == nil {
			counted = append(counted, r)
			continue
		}
		for _, r := range counted { // nothing of the other accounts is accepted either
			r.CancelAt(now)
		}
		if len(parts) > 1 {
			err.Field = "/" + strconv.Itoa(p.first) + "/accountId"
		}
		return err
	}
	return nil
}

// admitPart counts the events of one account against its rate. shared: the request has other accounts too.
func (g *admission) admitPart(now time.Time, p part, shared bool) (*rate.Reservation, *model.Error) {
	if _, all := g.backlog.Backlog(p.account); all >= g.MaxBacklog+g.MaxBacklog/backlogReserve {
		// No figures: they would reveal the backlog of other accounts.
		// Operators have the metrics.
		return nil, refuse(backlogWait, "the service has reached its limit of pending deliveries")
	}
	b := g.bucket(p.account)
	r := b.ReserveN(now, p.n)
	if !r.OK() {
		return nil, refuse(1, "%d events in one request exceed the rate limit of %d per second", p.n, g.AccountRate)
	}
	wait := r.DelayFrom(now)
	if kept := min(b.keeps(now), b.Burst()-p.n); kept > 0 && !shared {
		wait = time.Duration((float64(kept) - b.TokensAt(now)) / float64(g.AccountRate) * float64(time.Second))
	}
	if wait > 0 {
		r.CancelAt(now)
		if shared {
			b.kept.Store(&keptRoom{max(p.n, b.keeps(now)), now.Add(wait + keepFor)})
		}
		return nil, refuse(int(math.Ceil(wait.Seconds())), "the account exceeded its rate limit of %d events per second on this server", g.AccountRate)
	}
	return r, nil
}

// part is the events of one account in a request.
type part struct {
	account  string
	first, n int // index of its first event, and their number
}

// partsOf groups n events by account, in the order of first appearance.
func partsOf(n int, account func(i int) string) []part {
	const few = 16 // parts are searched, and only those beyond are in a map
	parts := make([]part, 0, min(n, few))
	at := map[string]int{}
	for i := range n {
		a := account(i)
		k, known := at[a]
		if !known {
			k = slices.IndexFunc(parts[:min(len(parts), few)], func(p part) bool { return p.account == a })
		}
		if k < 0 {
			if k = len(parts); k >= few {
				at[a] = k
			}
			parts = append(parts, part{account: a, first: i})
		}
		parts[k].n++
	}
	return parts
}

// bucket returns the account's rate limiter.
func (g *admission) bucket(account string) *bucket {
	g.mu.Lock()
	defer g.mu.Unlock()
	l, ok := g.rates.Get(account)
	if !ok {
		l = &bucket{Limiter: rate.NewLimiter(rate.Limit(g.AccountRate), max(g.AccountRate, event.MaxBatchEvents))}
		g.rates.Add(account, l)
	}
	return l
}

func refuse(seconds int, format string, args ...any) *model.Error {
	e := model.Errorf(model.CodeLimit, format+"; send the events again later", args...)
	e.RetryAfter = max(1, seconds)
	return e
}
