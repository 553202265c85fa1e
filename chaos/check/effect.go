package check

import (
	"fmt"

	"example.com/belfry/chaos/history"
)

// inEffect compares the receipts of every post with the changes of subscriptions that were
// answered before it began, on whichever node: it has no fewer deliveries than surely matched,
// and no more than may have.
func inEffect(h *History, o Options, v *Verdict) {
	o.Matched = max(o.Matched, AtOnce)
	m := h.matcher(o)
	h.receipts(m, v)
	for p := range h.producers {
		for i := range h.producers[p].batches {
			b := &h.producers[p].batches[i]
			if !b.acked || b.deliveries < 0 {
				continue
			}
			v.Checked++
			most := int32(0)
			for _, tl := range m.timelines(b.topic) {
				if !passesOver(tl, b, int64(o.Matched)) {
					most++
				}
			}
			if b.deliveries > most {
				v.violate(Violation{
					What: fmt.Sprintf("events %s.%d to %d were acknowledged with %d deliveries; at most %d subscriptions matched by then",
						h.producers[p].name, b.from, b.from+int64(b.n)-1, b.deliveries, most),
					At: b.done, Node: b.nodes[0],
				})
			}
		}
	}
}

// passesOver reports whether a subscription surely did not ask for a batch: whatever may
// have made it do so was replaced by a change that was answered more than within before.
func passesOver(tl *timeline, b *batch, within int64) bool {
	var asked *configOp // the last to be answered of those that ask for it
	for _, op := range tl.ops {
		switch {
		case op.Call > b.done:
		case fits(op.in.Subscription, b.topic) && op.Outcome != history.OK:
			return false // it may take effect at any time
		case fits(op.in.Subscription, b.topic):
			if asked == nil || op.Return > asked.Return {
				asked = op
			}
		case asked != nil && op.Outcome == history.OK && op.Call > asked.Return && op.Return+within < b.start:
			asked = nil
		}
	}
	return asked == nil
}
