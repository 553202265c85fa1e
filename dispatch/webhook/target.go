package webhook

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// At most maxTargets URLs are kept parsed, for targetIdle after their last use.
const (
	maxTargets = 65_536
	targetIdle = 2 * time.Minute
)

// target is a URL that has passed the guard. Its addresses are judged again whenever
// one is dialled.
type target struct {
	*url.URL
	origin string        // scheme, host and port
	post   *http.Request // to copy
}

// target is the URL to send to, if the guard lets it pass.
func (s *Sender) target(raw string) (*target, *failure) {
	if t, ok := s.targets.Get(raw); ok {
		return t, nil
	}
	u, f := s.permitted(raw)
	if f != nil {
		return nil, f
	}
	post, err := http.NewRequestWithContext(context.Background(), http.MethodPost, u.String(), nil)
	if err != nil {
		return nil, failed(ClassTemporary, "the request could not be created")
	}
	t := &target{URL: u, origin: u.Scheme + "://" + u.Host, post: post}
	s.targets.Add(raw, t)
	return t, nil
}

// permitted parses a URL, if the guard lets it pass. Names are judged
// when they are dialled.
func (s *Sender) permitted(raw string) (*url.URL, *failure) {
	u, msg := s.opts.Guard.parse(raw)
	if msg == "" {
		return escaped(u), nil
	}
	s.metrics.blocked.Inc()
	switch msg {
	case msgAddress, msgPort, msgIPv4:
		return nil, errBlocked
	case msgHTTPS:
		return nil, errPlainHTTP
	}
	return nil, &failure{ClassBlocked, ErrorBlocked, "destination is not permitted: its URL " + msg, hintURL}
}
