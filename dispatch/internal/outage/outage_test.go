package outage

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/fsm/model"
)

var epoch = time.Unix(1_700_000_000, 0).UTC()

func observation(profile string, k Kind, after time.Duration) Observation {
	return Observation{Subject: Subject{Key{Account: "acme", ProfileID: profile}, 7}, Kind: k, At: epoch.Add(after)}
}

func (t *Tracker) observeAll(observations ...Observation) {
	t.Apply(&Change{Signs: observations}, epoch, nil)
}

func (t *Tracker) ask(after time.Duration) { t.Apply(&Change{Report: true}, epoch.Add(after), nil) }

// owed lists the notices with the seconds at which their runs began.
func (t *Tracker) owed() string {
	var all []string
	for _, n := range t.Notices(0, MaxNotices) {
		all = append(all, fmt.Sprint(map[bool]string{false: "failing ", true: "recovered "}[n.Recovered], n.Since.Sub(epoch).Seconds()))
	}
	return strings.Join(all, ", ")
}

func TestTracker_rule(t *testing.T) {
	t.Parallel()
	type step struct {
		kind Kind
		at   time.Duration
	}
	const s, asked = time.Second, kinds
	for name, tc := range map[string]struct {
		steps []step
		want  string
	}{
		"a blip that the first retry mends":   {[]step{{First, 0}, {asked, 59 * s}, {Success, 60 * s}}, ""},
		"a blip of several events":            {[]step{{First, 0}, {First, s}, {First, Grace - 1}, {asked, 59 * s}, {Success, 60 * s}}, ""},
		"two events":                          {[]step{{First, 0}, {First, 30 * s}, {asked, 59 * s}}, ""},
		"three events over the grace":         {[]step{{First, 0}, {First, s}, {First, Grace}, {asked, Grace}}, "failing 0"},
		"a retry fails too":                   {[]step{{First, 0}, {Retry, 60 * s}, {asked, 60 * s}, {Retry, 180 * s}, {Final, 200 * s}, {asked, 200 * s}, {Success, 300 * s}}, "failing 0, recovered 0"},
		"a retry between successes":           {[]step{{Retry, 0}, {asked, 59 * s}, {Success, 60 * s}}, ""},
		"a dead letter, just short of grace":  {[]step{{Final, 0}, {asked, Grace - 1}, {Success, Grace - 1}}, ""},
		"a dead letter, and the grace":        {[]step{{Final, 0}, {asked, Grace}}, "failing 0"},
		"over before anybody has asked":       {[]step{{Final, 0}, {Success, Grace}}, "failing 0, recovered 0"},
		"a success that was slow to commit":   {[]step{{Final, 0}, {asked, Grace}, {Success, s}}, "failing 0, recovered 0"},
		"only notices fail":                   {[]step{{Quiet, 0}, {Quiet, 10 * s}, {Quiet, 20 * s}, {asked, 30 * s}, {Success, 40 * s}}, ""},
		"a notice is the first that fails":    {[]step{{Quiet, 0}, {Final, 10 * s}, {asked, 10 * s}}, "failing 0"},
		"a second run has its own beginning":  {[]step{{Final, 0}, {Success, 10 * s}, {Final, 20 * s}, {asked, 30 * s}}, "failing 0, recovered 0, failing 20"},
		"successes without a run say nothing": {[]step{{Success, 0}, {asked, 10 * s}}, ""},
	} {
		l := New()
		l.Level = model.LevelFour
		for _, st := range tc.steps {
			if st.kind != asked {
				l.observeAll(observation("p", st.kind, st.at))
				continue
			}
			due, before := l.Due(epoch.Add(st.at)), l.Backlog()
			l.ask(st.at)
			if due != (l.Backlog() != before) {
				t.Errorf("%s: Due was %v at %v", name, due, st.at)
			}
		}
		if got := l.owed(); got != tc.want {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

func TestTracker_anotherProfileWithTheID(t *testing.T) {
	t.Parallel()
	l, old, next := New(), observation("p", Final, 0), observation("p", First, time.Minute)
	next.Created++
	l.observeAll(old)
	l.ask(Grace)
	l.observeAll(next)
	l.Apply(&Change{Forget: []Subject{old.Subject}}, epoch, nil)
	if r, _ := l.Run(next.Key); !r.Since.Equal(next.At) {
		t.Errorf("the new profile fails since %v", r.Since)
	}
	l.Apply(&Change{Forget: []Subject{next.Subject}}, epoch, nil)
	if got := l.owed(); got != "failing 0" || len(l.Subjects()) != 0 {
		t.Errorf("owed: %s; runs: %v", got, l.Subjects())
	}
}

func TestTracker_limits(t *testing.T) {
	t.Parallel()
	l := New()
	l.maxRuns, l.maxNotices = MaxStep+1, MaxStep
	for i := range l.maxRuns + 1 {
		l.observeAll(observation(fmt.Sprint(i), Final, 0))
	}
	if n := len(l.Subjects()); n != l.maxRuns {
		t.Errorf("%d runs, want %d", n, l.maxRuns)
	}
	for _, want := range []Backlog{{Last: MaxStep}, {Told: 1, Last: MaxStep + 1, Dropped: 1}} {
		l.ask(Grace)
		if l.Backlog() != want {
			t.Errorf("%+v, want %+v", l.Backlog(), want)
		}
	}
}

// INV outage-told-in-pairs, through commands and rows.
func TestTracker_model(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		r, l, rows := rand.New(rand.NewPCG(seed, 0)), New(), map[string][]byte{}
		to := audience(seed % 4 / 3)
		failing, seen := map[Key]time.Time{}, uint64(0)
		for i := range 500 {
			l.Level = model.LevelFour + seed%2
			s := observation(fmt.Sprint(r.IntN(4)), Kind(r.IntN(int(kinds))), time.Duration(i)*time.Second)
			s.Failure, s.Settlement = Failure{"temporary", 500, "status"}, r.IntN(2)
			c := Change{Signs: []Observation{s}, Report: r.IntN(3) == 0, Told: seen * r.Uint64N(20) / 19 * r.Uint64N(2)}
			if l.Level == model.LevelFive {
				more := &c.Signs[0]
				more.Host, more.Delivery = HostOf("http://a")[:r.IntN(2)], DeliveryRef{"e", "d"}
				more.Reading, c.ToAccounts = Reading{r.Uint64N(9) / 8, r.Uint64N(2), time.Duration(i) * Tick}, r.IntN(2) == 0
				if c.ToAccounts != (to == toAccounts) {
					c.Told = 0
				}
			}
			reader := codec.NewReader(c.Append(nil))
			if diff := cmp.Diff(c, ReadChange(reader, 1)); diff != "" || reader.Done() != nil {
				t.Fatalf("a change is read as another: %v\n%s", reader.Done(), diff)
			}
			l.Apply(&c, s.At, func(int) bool { return r.IntN(4) > 0 })
			for _, n := range l.queues()[to].Notices(seen, MaxNotices) {
				if since, is := failing[n.Key]; n.Number != seen+1 || n.Recovered != is || is && !since.Equal(n.Since) {
					t.Fatalf("seed %d: %+v after notice %d and %v", seed, n, seen, failing)
				}
				seen, failing[n.Key] = n.Number, n.Since
				if n.Recovered {
					delete(failing, n.Key)
				}
			}
			if r.IntN(10) == 0 {
				l = reopen(t, l, rows)
			}
		}
		for k := range failing {
			if run, _ := l.Run(k); !run.reported[to] {
				t.Errorf("seed %d: the run of %v has ended without a notice", seed, k)
			}
		}
		if seen == 0 {
			t.Errorf("seed %d has no notices", seed)
		}
	}
}

func reopen(t *testing.T, l *Tracker, rows map[string][]byte) *Tracker {
	t.Helper()
	l.Capture(func(k, v []byte) {
		rows[string(k)] = v
		if v == nil {
			delete(rows, string(k))
		}
	})
	next := New()
	next.Level = l.Level
	for _, k := range slices.Sorted(maps.Keys(rows)) {
		if err := next.Load([]byte(k), rows[k]); err != nil {
			t.Fatalf("row %x: %v", k, err)
		}
	}
	if len(next.notices) == 0 {
		next.notices = nil
	}
	if diff := cmp.Diff(l, next, cmp.AllowUnexported(Tracker{}, Queue{}, Run{}, Deaths{}, accountDeaths{}, DeathNotice{})); diff != "" || next.Loaded() != nil {
		t.Fatalf("loaded: %v\n%s", next.Loaded(), diff)
	}
	return next
}

func TestTracker_missingRow(t *testing.T) {
	t.Parallel()
	l, next := New(), New()
	l.observeAll(observation("p", Final, 0), observation("p", Success, Grace))
	l.Capture(func(k, v []byte) {
		if k[1] == rowsCounts[toPlatform] {
			_ = next.Load(k, v)
		}
	})
	if next.Loaded() == nil || next.Load(next.noticeKey(2), nil) == nil {
		t.Error("a gap among the notices goes unnoticed")
	}
}

// From level five on, both queues and health say the same.
func TestTracker_oneRule(t *testing.T) {
	t.Parallel()
	first, limited := observation("p", First, 0), observation("p", First, 0)
	limited.Outcome = outcomeThrottled
	for name, tc := range map[string]struct {
		observations []Observation
		failing      int
	}{
		"the largest blip":          {slices.Repeat([]Observation{first}, blipFailures), 0},
		"one failure more":          {slices.Repeat([]Observation{first}, blipFailures+1), 1},
		"a rate limit":              {slices.Repeat([]Observation{limited}, 50), 0},
		"the longest blip":          {[]Observation{first, observation("p", First, blipLength-1)}, 0},
		"a moment longer":           {[]Observation{first, observation("p", First, blipLength)}, 1},
		"one failure after a 410":   {[]Observation{observation("p", Quiet, 0), observation("p", First, blipLength)}, 0},
		"the clocks have gone back": {[]Observation{observation("p", First, time.Hour), observation("p", Retry, 0)}, 1},
	} {
		l := New()
		l.Level = model.LevelFive
		l.observeAll(tc.observations...)
		now := epoch.Add(Grace)
		if len(l.Failing("", now)) != tc.failing || len(l.Failing("acme", now)) != tc.failing || l.Failing("other", now) != nil || l.Failing("", now.Add(-1)) != nil {
			t.Errorf("%s: failing are %v", name, l.Failing("", now))
		}
		l.observeAll(observation("p", Success, Grace))
		for _, q := range l.queues() {
			if got := q.Notices(0, 9); len(got) != 2*tc.failing || l.Failing("", now) != nil {
				t.Errorf("%s: queue %d has %v", name, q.to, got)
			}
		}
	}
}

// Level four stores what release 0.4 stored. Afterwards, accounts hear of what is still failing.
func TestTracker_upgrade(t *testing.T) {
	t.Parallel()
	l, rows := New(), map[string][]byte{}
	l.Level = model.LevelFour
	l.observeAll(observation("over", Final, 0), observation("over", Success, Grace), observation("p", Final, 0))
	l.ask(Grace)
	l = reopen(t, l, rows)
	if row := rows[string(appendKey([]byte{Prefix, rowRun}, observation("p", Final, 0).Key))]; len(rows) != 6 || !strings.HasSuffix(string(row), "\x01\x01\x01") {
		t.Errorf("the rows are %x", rows)
	}
	l.Level = model.LevelFive
	l.Apply(&Change{Report: true, ToAccounts: true}, epoch.Add(Grace), nil)
	if got := l.Accounts.Notices(0, 9); len(got) != 1 || got[0].ProfileID != "p" {
		t.Errorf("the accounts are owed %v", got)
	}
}

// INV outage-counts-sending-time.
func TestRun_lasted(t *testing.T) {
	t.Parallel()
	const h = time.Hour
	l := New()
	l.Level = model.LevelFive
	for _, step := range []struct {
		name    string
		kind    Kind
		at      time.Duration
		reading Reading
		want    time.Duration
	}{
		{"it begins", Final, 0, Reading{1, 1, 7 * h}, 0},
		{"a first attempt", First, maxSilence, Reading{1, 1, 8 * h}, h},
		{"one after a silence", First, 2*maxSilence + 1, Reading{1, 1, 9 * h}, 0},
		{"the clock jumps", Retry, 900 * h, Reading{1, 1, 10 * h}, 3 * h},
		{"restored much later", Retry, 9000 * h, Reading{1, 2, h}, 4 * h},
		{"enabled again", Retry, 9001 * h, Reading{2, 2, 2 * h}, 0},
		{"it goes on", Retry, 9002 * h, Reading{2, 2, 3 * h}, h},
	} {
		s := observation("p", step.kind, step.at)
		s.Reading = step.reading
		if run, _ := l.Run(s.Key); run.Lasted(&s) != step.want {
			t.Errorf("%s: %v, want %v", step.name, run.Lasted(&s), step.want)
		}
		l.observeAll(s)
	}
}
