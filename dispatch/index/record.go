package index

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// record is a subscription in packed form: texts with their length before
// them, lists with their count before them, in the order id, profile, the config
// index at which it was created, events (see appendSelectors), criteria (three texts each), resources,
// users, and unless all are empty: keywords (see appendKeywords), the event names that a pattern covers too (as
// selectors), the group and the step of its creation. Lists are sorted and without repetitions, so equal subscriptions are
// equal strings.
type record string

// number reads a count or length at the head of s.
func number(s string) (n int, rest string) {
	if s[0] < 0x80 {
		return int(s[0]), s[1:]
	}
	shift := 0
	for i := range len(s) {
		n |= int(s[i]&0x7f) << shift
		if s[i] < 0x80 {
			return n, s[i+1:]
		}
		shift += 7
	}
	panic("index: a packed subscription ends inside of a number")
}

func text(s string) (t, rest string) {
	n, s := number(s)
	return s[:n], s[n:]
}

func (r record) id() string {
	id, _ := text(string(r))
	return id
}

func (r record) target() (profile, id string) {
	id, rest := text(string(r))
	profile, _ = text(rest)
	return profile, id
}

// created is the config index at which the subscription was created.
func (r record) created() uint64 {
	_, s := text(string(r))
	_, s = text(s)
	n, _ := number(s)
	return uint64(n) //nolint:gosec // it was one
}

// matches decides exactly, and completes c if it does match. word is the event's first word, or notInbound,
// and short its routing.ShortWord.
//
// INV index-exact-match: a match is decided by exact comparison, never by a
// hash.
func (c *candidate) matches(e *event.Event, word, short string) bool {
	_, s := text(string(c.record))
	_, s = text(s)
	_, s = number(s)
	ok, named, s := selects(s, e.Name)
	if !ok {
		return false
	}
	n, s := number(s)
	ok = n == 0
	for range n {
		var t model.Criterion
		t.ApplicationID, s = text(s)
		t.EntityID, s = text(s)
		t.CallsConfigurationID, s = text(s)
		if (t.ApplicationID == "" || t.ApplicationID == e.ApplicationID) &&
			(t.EntityID == "" || t.EntityID == e.EntityID) &&
			(t.CallsConfigurationID == "" || t.CallsConfigurationID == e.CallsConfigurationID) {
			ok, c.rank = true, max(c.rank, routing.OfCriterion(t))
		}
	}
	if !ok {
		return false
	}
	c.rank |= routing.ByResource.If(s[0] != 0)
	ok, exact, s := containsResource(s, e.Resource)
	if !ok {
		return false
	}
	c.exact = routing.ByResource.If(exact)
	c.rank |= routing.ByUser.If(s[0] != 0) | routing.ByFilter.If(c.filter != nil) | routing.ByEventName.If(named)
	if ok, s = contains(s, e.User); !ok || s == "" {
		return ok
	}
	keywords := s
	ok, worded, s := selectsWord(keywords, word)
	c.exact |= routing.ByKeyword.If(worded)
	if !ok && short != "" {
		ok, worded, _ = selectsWord(keywords, short)
	}
	_, named, s = selects(s, e.Name)
	c.rank |= routing.ByKeyword.If(worded) | routing.ByEventName.If(named)
	c.group, s = text(s)
	n, _ = number(s)
	c.step = uint16(n) //nolint:gosec // it was one
	return ok || word == notInbound
}

// contains reads a list and reports whether it is open or holds v.
func contains(s, v string) (ok bool, rest string) {
	n, s := number(s)
	ok = n == 0
	for range n {
		var t string
		t, s = text(s)
		ok = ok || t == v
	}
	return ok, s
}

// containsResource is like contains, for resources. exact reports whether the list has the resource in the
// same spelling.
func containsResource(s, resource string) (ok, exact bool, rest string) {
	n, s := number(s)
	ok = n == 0
	for range n {
		var t string
		t, s = text(s)
		if !exact && model.SameResource(t, resource) {
			ok, exact = true, t == resource
		}
	}
	return ok, exact, s
}

// packer packs and unpacks subscriptions. It keeps its buffers.
type packer struct {
	buf       []byte
	events    []selector
	criteria  []model.Criterion
	resources []string
	users     []string
	keywords  []selector
	covered   []selector // only while packing
}

// pack gives the record of s, which shares no memory with s.
func (p *packer) pack(s *model.Subscription) record {
	p.normalize(s)
	b := p.buf[:0]
	b = appendText(b, s.ID)
	b = appendText(b, s.ProfileID)
	b = binary.AppendUvarint(b, s.CreatedIndex)
	b = appendSelectors(b, p.events)
	b = binary.AppendUvarint(b, uint64(len(p.criteria)))
	for _, c := range p.criteria {
		b = appendText(b, c.ApplicationID)
		b = appendText(b, c.EntityID)
		b = appendText(b, c.CallsConfigurationID)
	}
	b = appendList(b, p.resources)
	b = appendList(b, p.users)
	if len(p.keywords)+len(p.covered)+len(s.GroupID) > 0 || s.CreatedStep > 0 {
		b = appendSelectors(appendKeywords(b, p.keywords), p.covered)
		b = binary.AppendUvarint(appendText(b, s.GroupID), uint64(s.CreatedStep))
	}
	p.buf = b
	return record(b)
}

// normalize fills the lists of p with those of s.
func (p *packer) normalize(s *model.Subscription) {
	p.events = p.events[:0]
	for _, e := range s.Events {
		p.events = append(p.events, selectorOf(s.Channel, e.Event))
	}
	p.events, p.covered = disjoint(p.events)
	p.keywords = p.keywords[:0]
	for _, k := range routing.Keywords(s) {
		p.keywords = append(p.keywords, selector{text: k})
	}
	p.resources = sorted(append(p.resources[:0], s.Resources...))
	p.users = sorted(append(p.users[:0], s.Users...))
	p.criteria = append(p.criteria[:0], s.Criteria...)
	slices.SortFunc(p.criteria, compareCriteria)
	p.criteria = slices.Compact(p.criteria)
}

func compareCriteria(a, b model.Criterion) int {
	return cmp.Or(strings.Compare(a.ApplicationID, b.ApplicationID), strings.Compare(a.EntityID, b.EntityID), strings.Compare(a.CallsConfigurationID, b.CallsConfigurationID))
}

func sorted(s []string) []string {
	slices.Sort(s)
	return slices.Compact(s)
}

func appendText(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendList(b []byte, list []string) []byte {
	b = binary.AppendUvarint(b, uint64(len(list)))
	for _, s := range list {
		b = appendText(b, s)
	}
	return b
}

// unpack fills the lists of p from r.
func (p *packer) unpack(r record) {
	_, s := text(string(r))
	_, s = text(s)
	_, s = number(s)
	p.events, s = readSelectors(p.events[:0], s)
	n, s := number(s)
	p.criteria = p.criteria[:0]
	for range n {
		var c model.Criterion
		c.ApplicationID, s = text(s)
		c.EntityID, s = text(s)
		c.CallsConfigurationID, s = text(s)
		p.criteria = append(p.criteria, c)
	}
	p.resources, s = readList(p.resources[:0], s)
	p.users, s = readList(p.users[:0], s)
	p.keywords = p.keywords[:0]
	if s != "" {
		p.keywords = readKeywords(p.keywords, s)
	}
}

func readList(dst []string, s string) (list []string, rest string) {
	n, s := number(s)
	for range n {
		var t string
		t, s = text(s)
		dst = append(dst, t)
	}
	return dst, s
}
