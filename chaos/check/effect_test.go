package check

import (
	"testing"
	"time"

	"example.com/belfry/chaos/history"
)

func TestI16_inEffect(t *testing.T) {
	t.Parallel()
	base := subscribed(history.Profile{})[:1] // no barrier anywhere
	missed := func(call, ret int64) history.Op { return postTry(0, 1, 1, call, ret, history.Posted{}, on("n3")) }
	deleted := func(with ...func(*history.Op)) history.Op {
		return op(history.SubscriptionDelete, "s", 10, 12, history.Config{Account: "a", Channel: "SMS"}, history.Refs{}, with...)
	}
	elsewhere := op(history.SubscriptionPut, "s", 10, 12,
		history.Config{Account: "a", Channel: "SMS", Subscription: &history.Subscription{Events: []string{"F"}, Profile: "p"}}, history.Refs{})
	judge(t, "in-effect", map[string]verdictCase{
		"matched on another node":           {ops: with(base, ops(post(0, 1, 2, 3, on("n3"))))},
		"missed on another node":            {ops: with(base, ops(missed(2, 3))), want: []string{"with 0 deliveries; 1 destinations matched"}},
		"posted before the answer":          {ops: with(base, ops(missed(0, 3)))},
		"missed within what is allowed":     {ops: with(base, ops(missed(2, 3))), options: Options{Matched: time.Second}},
		"matched after the deletion":        {ops: with(base, ops(deleted(), post(0, 1, 13, 14, on("n3")))), want: []string{"at most 0 subscriptions"}},
		"matched after a change":            {ops: with(base, ops(elsewhere, post(0, 1, 13, 14, on("n3")))), want: []string{"at most 0 subscriptions"}},
		"matched during the deletion":       {ops: with(base, ops(deleted(), post(0, 1, 11, 14, on("n3"))))},
		"the deletion has no known outcome": {ops: with(base, ops(deleted(unknown), post(0, 1, 13, 14, on("n3"))))},
		"not matched after the deletion":    {ops: with(base, ops(deleted(), missed(13, 14)))},
	})
}
