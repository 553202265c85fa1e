package check

import (
	"fmt"
	"testing"

	"example.com/belfry/chaos/history"
)

// alone is an attempt at one event, which takes a millisecond.
func alone(event, number int, at int64, status int, with ...func(*history.Arrived)) history.Op {
	return arrive(fmt.Sprint("e", event), int64(event), 1, at, at+1, status, append(with, attempt(number))...)
}

func TestI10_releases(t *testing.T) {
	t.Parallel()
	waiting := func(seconds int64) []history.Op {
		return with(subscribed(history.Profile{Schedule: []int64{seconds, seconds, seconds, seconds}}), ops(post(0, 20, 10, 11), alone(0, 1, 1000, 500)))
	}
	two := with(waiting(3600), ops(alone(1, 1, 2000, 500)))
	three := with(two, ops(alone(2, 1, 3000, 500)))
	// After a release the three fail again, and another event succeeds.
	twice := func(at int64) []history.Op {
		return with(three, ops(alone(3, 1, 7000, 200), alone(0, 2, 8000, 500), alone(1, 2, 8001, 500), alone(2, 2, 8002, 500), alone(4, 1, at, 200), alone(0, 3, at+100, 200)))
	}
	tooEarly := []string{"of event q.0 comes"}
	judge(t, "retries", map[string]verdictCase{
		"after an outage":            {ops: with(three, ops(alone(3, 1, 6000, 200), alone(0, 2, 6100, 200)))},
		"without a success":          {ops: with(three, ops(alone(0, 2, 6100, 200))), want: tooEarly},
		"before the success":         {ops: with(three, ops(alone(0, 2, 6100, 500), alone(3, 1, 6200, 200))), want: tooEarly},
		"after one failure":          {ops: with(waiting(3600), ops(alone(3, 1, 6000, 200), alone(0, 2, 6100, 200))), want: tooEarly},
		"after two":                  {ops: with(two, ops(alone(3, 1, 6000, 200), alone(0, 2, 6100, 200))), want: tooEarly},
		"after two, under a fault":   {ops: with(two, faultOps("1", 500, 6500, history.Fault{Kills: true}), ops(alone(3, 1, 6000, 200), alone(0, 2, 6100, 200))), want: tooEarly},
		"and one that never arrived": {ops: with(two, ops(alone(3, 2, 6000, 200), alone(0, 2, 6100, 200)))},
		"not in a row":               {ops: with(three, ops(alone(4, 1, 2500, 200), alone(3, 1, 9000, 200), alone(0, 2, 9100, 200))), want: tooEarly},
		"too short an outage":        {ops: with(three, ops(alone(3, 1, 5900, 200), alone(0, 2, 6100, 200))), want: tooEarly},
		"failed after the release":   {ops: with(three, ops(alone(3, 1, 6000, 200), alone(0, 2, 6500, 500), alone(0, 3, 7000, 200))), want: []string{"attempt 3"}},
		"due within ten seconds":     {ops: with(waiting(13), ops(alone(1, 1, 2000, 500), alone(2, 1, 3000, 500), alone(3, 1, 6000, 200), alone(0, 2, 6100, 200))), want: tooEarly},
		"due later":                  {ops: with(waiting(14), ops(alone(1, 1, 2000, 500), alone(2, 1, 3000, 500), alone(3, 1, 6000, 200), alone(0, 2, 6100, 200)))},
		"twice in ten minutes":       {ops: twice(606_000), want: []string{"attempt 3"}},
		"again after ten minutes":    {ops: twice(607_000)},
		"twice, by two owners":       {ops: with(twice(60_000), faultOps("1", 7200, 7900, history.Fault{Kills: true}))},
		"by another URL":             {ops: with(two, ops(alone(0, 2, 6100, 200, func(a *history.Arrived) { a.URLVersion = 1 })))},
	})
}

func TestI10_throttled(t *testing.T) {
	t.Parallel()
	policy := func(maxAttempts int) []history.Op {
		return with(subscribed(history.Profile{Schedule: []int64{10, 20}, MaxAttempts: maxAttempts}), ops(post(0, 2, 10, 11)))
	}
	// told has n attempts that are answered with a Retry-After, and come when it says.
	told := func(status, n int, ms int64) (all []history.Op) {
		for i := range n {
			all = append(all, alone(0, i+1, 1000+int64(i)*(ms+1), status, func(a *history.Arrived) { a.RetryAfter = ms }))
		}
		return all
	}
	batch := func(number int, at int64, status int) history.Op {
		return arrive("both", 0, 2, at, at+1, status, attempt(number), func(a *history.Arrived) { a.RetryAfter = 2000 })
	}
	judge(t, "retries", map[string]verdictCase{
		"when told":               {ops: with(policy(0), told(429, 10, 2000))},
		"before":                  {ops: with(policy(0), told(429, 1, 2000), ops(alone(0, 2, 2500, 200))), want: []string{"after a receiver asked for 2s"}},
		"by the schedule instead": {ops: with(policy(0), told(429, 1, 2000), ops(alone(0, 2, 11_000, 200))), want: []string{"later than the receiver said"}},
		"not after 503":           {ops: with(policy(0), told(503, 2, 2000)), want: []string{"the policy says 10s"}},
		"nor after a plain 429":   {ops: with(policy(0), ops(alone(0, 1, 1000, 429), alone(0, 2, 3000, 200))), want: []string{"the policy says 10s"}},
		"the schedule is left":    {ops: with(policy(0), told(429, 3, 2000), ops(alone(0, 4, 7003, 500), alone(0, 5, 17_000, 500), alone(0, 6, 37_000, 500)))},
		"and holds":               {ops: with(policy(0), told(429, 1, 2000), ops(alone(0, 2, 3001, 500), alone(0, 3, 5000, 200))), want: []string{"the policy says 10s"}},
		"and ends": {
			ops:  with(policy(0), told(429, 1, 2000), ops(alone(0, 2, 3001, 500), alone(0, 3, 13_000, 500), alone(0, 4, 33_000, 500), alone(0, 5, 60_000, 500))),
			want: []string{"attempt 5 of event q.0, the policy has 4"},
		},
		"within the total time": {ops: with(policy(0), told(429, 5, 7000))},
		"beyond it":             {ops: with(policy(0), told(429, 6, 7000)), want: []string{"attempt 6 of event q.0, the policy has 5"}},
		"beyond maxAttempts":    {ops: with(policy(3), told(429, 4, 2000)), want: []string{"attempt 4 of event q.0, the policy has 3"}},
		"a part of a batch":     {ops: with(policy(0), ops(batch(1, 1000, 429), batch(2, 3001, 429), batch(3, 5002, 400), alone(0, 3, 5010, 400), alone(0, 4, 15_000, 200)))},
	})
}
