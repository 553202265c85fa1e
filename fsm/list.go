package fsm

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"slices"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// found is a row that fits a filter, and its place in the sequence.
type found struct {
	created place
	row     []byte
}

// filtered lists the rows that fit from the newest to the oldest and counts
// them all. It decodes the rows of the page only; of the others it keeps where
// they are (32 bytes each, until it returns). INV fsm-filters-exact: fits says of a row what
// it would say of the decoded one.
func filtered[T any](tb table[T], rows iter.Seq[[]byte], fits func(row []byte) (created place, ok bool), page, size int) model.Page[T] {
	var all []found
	for row := range rows {
		if created, ok := fits(row); ok {
			all = append(all, found{created, row})
		}
	}
	slices.SortFunc(all, func(a, b found) int { return cmp.Compare(b.created, a.created) })
	p := newPager[T](page, size, len(all))
	for _, x := range all[p.skip:min(p.skip+size, len(all))] {
		p.page.Items = append(p.page.Items, decodeRow[T](tb.rows, x.row))
	}
	return p.page
}

// below are the rows of a table whose keys begin with pre.
func (t table[T]) below(tx *bbolt.Tx, pre []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, row := range scan(tx, t.rows, pre) {
			if !yield(row) {
				return
			}
		}
	}
}

// referring are the rows of a table that refer to a target; rest are the first
// parts of their keys behind the account, if only some are wanted.
func (t table[T]) referring(tx *bbolt.Tx, kind, account, target string, rest ...string) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		bare := len(prefix(kind, account, target))
		rows, k := tx.Bucket(t.rows), prefix(account)
		own := len(k)
		for ref := range scan(tx, bRef, prefix(append([]string{kind, account, target}, rest...)...)) {
			k = append(k[:own], ref[bare:]...)
			row := rows.Get(k)
			if row == nil {
				damaged() // INV fsm-references-exist
			}
			if !yield(row) {
				return
			}
		}
	}
}

// ListSubscriptions lists a channel, or all of them when channel is empty, from
// the newest to the oldest.
func (s *Store) ListSubscriptions(account, channel string, f model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error) {
	if channel != "" && f.IsZero() {
		return newest(s, subscriptions, prefix(account, channel), page, size)
	}
	var within []string
	if channel != "" {
		within = []string{channel}
	}
	return readPage(s, page, size, func(tx *bbolt.Tx) model.Page[model.Subscription] {
		switch {
		case f.IsZero():
			return newestOfAll(tx, account, page, size)
		case f.ProfileID != "":
			return filtered(subscriptions, subscriptions.referring(tx, refProfile, account, f.ProfileID, within...), fitsSubscription(tx, s.Catalogue(), account, f, channel), page, size)
		}
		return filtered(subscriptions, subscriptions.below(tx, prefix(append([]string{account}, within...)...)), fitsSubscription(tx, s.Catalogue(), account, f, channel), page, size)
	})
}

// newestOfAll merges the sequences of an account's channels.
func newestOfAll(tx *bbolt.Tx, account string, page, size int) model.Page[model.Subscription] {
	own := prefix(account)
	p := newPager[model.Subscription](page, size, subscriptions.count(tx, own))
	if p.skip >= p.page.Total {
		return p.page
	}
	for _, k := range subscriptions.before(tx, channelsOf(tx, own), 0) {
		if p.wants() {
			v, _ := subscriptions.get(tx, k)
			p.page.Items = append(p.page.Items, v)
		}
		if p.full() {
			break
		}
	}
	return p.page
}

// fitsSubscription reports of a row whether it names every value of the filter.
func fitsSubscription(tx *bbolt.Tx, catalogue *model.Catalogue, account string, f model.SubscriptionFilter, channel string) func([]byte) (place, bool) {
	search, hooks, at := needleOf(f.Search), tx.Bucket(profiles.rows).Cursor(), prefix(account)
	own := len(at)
	inURL := func(profile []byte) bool { // one cursor and one key serve all rows
		at = append(at[:own], profile...)
		k, row := hooks.Seek(at)
		return bytes.Equal(k, at) && search.in(textMember(row, "url"))
	}
	searchedKeyword, wantedKeywords := routing.Keyword(f.Search), make([]string, len(f.Keywords))
	for i, k := range f.Keywords {
		wantedKeywords[i] = routing.Keyword(k)
	}
	return func(row []byte) (created place, ok bool) {
		hit := search.any()
		var in, events, criteria, resources, users, group, keywords []byte
		for name, value := range members(row) {
			switch string(name) {
			case "channel":
				in = text(value)
				hit = hit || channel == "" && search.in(in)
			case "id", "name":
				hit = hit || search.in(text(value))
			case "subscriptionGroupId":
				group = text(value)
				hit = hit || search.in(group)
			case "keywords":
				keywords = value
				for k := range elements(value) {
					hit = hit || search.in(text(k))
				}
				hit = hit || holdsKeyword(value, searchedKeyword)
			case "profileId": // behind all others that a search looks at
				profile := text(value)
				if hit = hit || search.in(profile) || inURL(profile); !hit || f.ProfileID != "" && string(profile) != f.ProfileID {
					return 0, false
				}
			case "events":
				events = value
			case "criteria":
				criteria = value
			case "resources":
				resources = value
			case "users":
				users = value
			case "createdIndex":
				created |= placeAt(number(value), 0)
			case "createdStep":
				created |= place(number(value))
			}
		}
		fits := hit && takes(catalogue, f.Event, in, events) && (f.GroupID == "" || string(group) == f.GroupID) &&
			!slices.ContainsFunc(wantedKeywords, func(want string) bool { return !holdsKeyword(keywords, want) }) &&
			namesAll(criteria, "applicationId", f.ApplicationIDs) && namesAll(criteria, "entityId", f.EntityIDs) &&
			namesAll(criteria, "callsConfigurationId", f.CallsConfigurationIDs) && holdsResources(resources, f.Resources) && holdsAll(users, f.Users)
		return created, fits
	}
}

// takes reports whether a subscription of the channel takes an event: it names it, or the
// channel has it and the subscription has a pattern for it or names none. A pattern stands for
// itself and for every event that it covers. An empty event always fits.
func takes(catalogue *model.Catalogue, event string, channel, events []byte) bool {
	if event == "" || names(events, "event", event) {
		return true
	}
	c, _ := catalogue.Channel(string(channel))
	if events == nil {
		return c.Shares("*", event)
	}
	if c.Own {
		for ref := range elements(events) {
			if c.Shares(string(textMember(ref, "event")), event) {
				return true
			}
		}
	}
	return false
}

func namesAll(criteria []byte, member string, wants []string) bool {
	return !slices.ContainsFunc(wants, func(want string) bool { return !names(criteria, member, want) })
}

func holdsAll(list []byte, wants []string) bool {
	return !slices.ContainsFunc(wants, func(want string) bool { return !holds(list, want) })
}

// holdsKeyword reports whether a JSON list of keywords has want, which is in the form of routing.Keyword.
func holdsKeyword(list []byte, want string) bool {
	for value := range elements(list) {
		if want != "" && routing.Keyword(string(text(value))) == want {
			return true
		}
	}
	return false
}

// holdsResources reports whether a JSON list of resources has all of wants. A phone number matches
// with or without its "+".
func holdsResources(list []byte, wants []string) bool {
	return !slices.ContainsFunc(wants, func(want string) bool {
		for value := range elements(list) {
			if model.SameResource(string(text(value)), want) {
				return false
			}
		}
		return true
	})
}

// ListProfiles lists from the newest to the oldest.
func (s *Store) ListProfiles(account string, f model.ProfileFilter, page, size int) (model.Page[model.Profile], error) {
	if f == (model.ProfileFilter{}) {
		return newest(s, profiles, prefix(account), page, size)
	}
	return readPage(s, page, size, func(tx *bbolt.Tx) model.Page[model.Profile] {
		rows := profiles.below(tx, prefix(account))
		switch {
		case f.SecurityID != "":
			rows = profiles.referring(tx, refSecurity, account, f.SecurityID)
		case f.CertificateID != "":
			rows = profiles.referring(tx, refCertificate, account, f.CertificateID)
		}
		return filtered(profiles, rows, fitsProfile(f), page, size)
	})
}

func fitsProfile(f model.ProfileFilter) func([]byte) (place, bool) {
	search := needleOf(f.Search)
	return func(row []byte) (created place, ok bool) {
		hit := search.any()
		var security, certificate []byte
		for name, value := range members(row) {
			switch string(name) {
			case "id", "url", "description":
				hit = hit || search.in(text(value))
			case "securityId":
				security = text(value)
				hit = hit || search.in(security)
			case "certificateId":
				certificate = text(value)
				hit = hit || search.in(certificate)
			case "createdIndex":
				created |= placeAt(number(value), 0)
			case "createdStep":
				created |= place(number(value))
			}
		}
		return created, hit && (f.SecurityID == "" || string(security) == f.SecurityID) && (f.CertificateID == "" || string(certificate) == f.CertificateID)
	}
}

// ListSecurity lists from the newest to the oldest.
func (s *Store) ListSecurity(account string, f model.SecurityFilter, page, size int) (model.Page[model.Security], error) {
	if f == (model.SecurityFilter{}) {
		return newest(s, securities, prefix(account), page, size)
	}
	return readPage(s, page, size, func(tx *bbolt.Tx) model.Page[model.Security] {
		return filtered(securities, securities.below(tx, prefix(account)), fitsSecurity(tx, account, f), page, size)
	})
}

func fitsSecurity(tx *bbolt.Tx, account string, f model.SecurityFilter) func([]byte) (place, bool) {
	search, refs := needleOf(f.Search), tx.Bucket(bRef).Cursor()
	return func(row []byte) (created place, ok bool) {
		hit := search.any()
		for name, value := range members(row) {
			switch string(name) {
			case "id":
				id := text(value)
				hit = hit || search.in(id)
				if f.Unused {
					pre := prefix(refSecurity, account, string(id))
					if k, _ := refs.Seek(pre); bytes.HasPrefix(k, pre) {
						return 0, false
					}
				}
			case "type":
				hit = hit || search.in(text(value))
			case "createdIndex":
				created |= placeAt(number(value), 0)
			case "createdStep":
				created |= place(number(value))
			}
		}
		return created, hit
	}
}

// ListCertificates lists from the newest to the oldest, or by id.
func (s *Store) ListCertificates(account string, f model.CertificateFilter, page, size int) (model.Page[model.Certificate], error) {
	pre := prefix(account)
	if f.Search == "" && !f.SortByID && f.ExpiresBefore.IsZero() && !f.InUse {
		return newest(s, certificates, pre, page, size)
	}
	return readPage(s, page, size, func(tx *bbolt.Tx) model.Page[model.Certificate] {
		walk, bucket := scanBack, bCertificateSeq
		if f.SortByID {
			bucket = bCertificate
			if !f.Descending {
				walk = scan
			}
		}
		fits := fitsCertificate(tx, account, f)
		p := newPager[model.Certificate](page, size, math.MaxInt)
		p.page.Total = 0 // counted below
		for k, v := range walk(tx, bucket, pre) {
			if !f.SortByID {
				k = v
			}
			if !fits(k[len(pre):]) {
				continue
			}
			p.page.Total++
			if p.wants() {
				c, _ := certificates.get(tx, k)
				p.page.Items = append(p.page.Items, c)
			}
		}
		return p.page
	})
}

// fitsCertificate judges by the id as far as it can, because the rows are large.
func fitsCertificate(tx *bbolt.Tx, account string, f model.CertificateFilter) func(id []byte) bool {
	search := needleOf(f.Search)
	return func(id []byte) bool {
		fits := search.in(id) && (!f.InUse || certificateInUse(tx, account, string(id)))
		if !fits || f.ExpiresBefore.IsZero() {
			return fits
		}
		c, _ := certificates.get(tx, key(account, string(id)))
		return c.ValidUntil.Before(f.ExpiresBefore)
	}
}
