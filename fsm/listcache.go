package fsm

import (
	"sync"

	"example.com/belfry/fsm/model"
)

// ListSubscriptions is that of the Store. Each change of a subscription in a group lists the
// newest of its channel, for warnings.
func (s Shared) ListSubscriptions(account, channel string, f model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error) {
	if channel == "" || !f.IsZero() {
		return s.Store.ListSubscriptions(account, channel, f, page, size)
	}
	return newestBy(s.Store, subscriptions, prefix(account, channel), page, size, s.listed.decode)
}

// maxListedBytes is the size in the file of the subscriptions that are kept decoded. Beyond it all are forgotten.
const maxListedBytes = 4 << 20

// listed keeps decoded subscriptions under their whole rows, so none is ever out of date.
type listed struct {
	mu    sync.Mutex
	byRow map[string]*model.Subscription
	bytes int
}

func (l *listed) decode(row []byte) model.Subscription {
	l.mu.Lock()
	kept := l.byRow[string(row)]
	l.mu.Unlock()
	if kept != nil {
		return *kept
	}
	s := decodeRow[model.Subscription](subscriptions.rows, row)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bytes += len(row); l.byRow == nil || l.bytes > maxListedBytes {
		l.byRow, l.bytes = map[string]*model.Subscription{}, len(row)
	}
	l.byRow[string(row)] = &s
	return s
}
