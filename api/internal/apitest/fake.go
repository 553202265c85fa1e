package apitest

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// FakeConfig is a small config store in memory: ConfigReader, ConfigWriter and
// Opener, with the rules of the hierarchy that the HTTP layer must pass on.
type FakeConfig struct {
	// ConfigReader is nil. It stands for the sorted lists and the deleted accounts, which tests of whole
	// nodes and FakeDeleted cover.
	rest.ConfigReader

	Catalogue atomic.Pointer[model.Catalogue]

	Mu    sync.Mutex
	index uint64
	now   func() time.Time

	Accounts       map[string]model.Account
	Keys           map[string]model.Key
	Users          map[string]model.User
	Revoked        map[string]time.Time
	Subs           map[string]model.Subscription // account/channel/id
	Profiles       map[string]model.Profile      // account/id
	StoredSecurity map[string]model.Security
	Certs          map[string]model.Certificate
	Audit          []model.AuditRecord
	Reveals        []string
	StoredQuotas   map[string]model.Quotas // that are set, by account; "": of the cluster
	// Fail, when set, is what every change answers.
	Fail error
}

func newFakeConfig(now func() time.Time) *FakeConfig {
	return &FakeConfig{
		now: now, Accounts: map[string]model.Account{}, Keys: map[string]model.Key{}, Users: map[string]model.User{}, Revoked: map[string]time.Time{},
		Subs: map[string]model.Subscription{}, Profiles: map[string]model.Profile{}, StoredSecurity: map[string]model.Security{}, Certs: map[string]model.Certificate{}, StoredQuotas: map[string]model.Quotas{},
	}
}

// JoinPath is the key of an object in the maps of a FakeConfig.
func JoinPath(parts ...string) string { return strings.Join(parts, "/") }

func pick[T any](f *FakeConfig, m map[string]T, what string, parts ...string) (T, error) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	v, ok := m[JoinPath(parts...)]
	if !ok {
		return v, model.Errorf(model.CodeNotFound, "there is no %s %s", what, parts[len(parts)-1])
	}
	return v, nil
}

func list[T any](f *FakeConfig, m map[string]T, keep func(T) bool, created func(T) uint64, page, size int) (model.Page[T], error) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	var all []T
	for _, v := range m {
		if keep(v) {
			all = append(all, v)
		}
	}
	slices.SortFunc(all, func(a, b T) int { return cmp.Compare(created(b), created(a)) })
	return pageOf(all, page, size), nil
}

func pageOf[T any](all []T, page, size int) model.Page[T] {
	from := min(page*size, len(all))
	return model.Page[T]{Items: all[from:min(from+size, len(all))], Page: page, Size: size, Total: len(all)}
}

// hasFold reports whether one of the texts has the part; case does not count.
func hasFold(part string, texts ...string) bool {
	return slices.ContainsFunc(texts, func(s string) bool { return strings.Contains(strings.ToLower(s), strings.ToLower(part)) })
}

// Subscription implements rest.ConfigReader.
func (f *FakeConfig) Subscription(account, channel, id string) (model.Subscription, error) {
	return pick(f, f.Subs, "subscription", account, channel, id)
}

// ListSubscriptions implements rest.ConfigReader.
func (f *FakeConfig) ListSubscriptions(account, channel string, fl model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error) {
	return list(f, f.Subs, func(s model.Subscription) bool {
		has := func(want []string, got func(model.Criterion) string) bool {
			for _, w := range want {
				if !slices.ContainsFunc(s.Criteria, func(c model.Criterion) bool { return got(c) == w }) {
					return false
				}
			}
			return true
		}
		all := func(want, got []string) bool {
			return !slices.ContainsFunc(want, func(w string) bool { return !slices.Contains(got, w) })
		}
		texts := []string{s.ID, s.Name, s.ProfileID}
		if channel == "" {
			texts = append(texts, s.Channel)
		}
		c, _ := model.ChannelByName(s.Channel)
		takes := fl.Event == "" || len(s.Events) == 0 && c.Has(fl.Event) || slices.ContainsFunc(s.Events, func(e model.EventRef) bool { return e.Event == fl.Event })
		return s.Account == account && (channel == "" || s.Channel == channel) && hasFold(fl.Search, texts...) && takes && (fl.ProfileID == "" || s.ProfileID == fl.ProfileID) &&
			has(fl.ApplicationIDs, func(c model.Criterion) string { return c.ApplicationID }) &&
			has(fl.EntityIDs, func(c model.Criterion) string { return c.EntityID }) &&
			has(fl.CallsConfigurationIDs, func(c model.Criterion) string { return c.CallsConfigurationID }) &&
			all(fl.Resources, s.Resources) && all(fl.Users, s.Users) && all(fl.Keywords, s.Keywords) && (fl.GroupID == "" || s.GroupID == fl.GroupID)
	}, func(s model.Subscription) uint64 { return s.CreatedIndex }, page, size)
}

// Profile implements rest.ConfigReader.
func (f *FakeConfig) Profile(account, id string) (model.Profile, error) {
	return pick(f, f.Profiles, "profile", account, id)
}

// ListProfiles implements rest.ConfigReader.
func (f *FakeConfig) ListProfiles(account string, fl model.ProfileFilter, page, size int) (model.Page[model.Profile], error) {
	return list(f, f.Profiles, func(p model.Profile) bool {
		return p.Account == account && hasFold(fl.Search, p.ID, p.URL, p.SecurityID, p.CertificateID) &&
			(fl.SecurityID == "" || p.SecurityID == fl.SecurityID) && (fl.CertificateID == "" || p.CertificateID == fl.CertificateID)
	}, func(p model.Profile) uint64 { return p.CreatedIndex }, page, size)
}

// Security implements rest.ConfigReader.
func (f *FakeConfig) Security(account, id string) (model.Security, error) {
	return pick(f, f.StoredSecurity, "security setting", account, id)
}

// ListSecurity implements rest.ConfigReader.
func (f *FakeConfig) ListSecurity(account string, fl model.SecurityFilter, page, size int) (model.Page[model.Security], error) {
	used := map[string]bool{}
	if fl.Unused {
		f.Mu.Lock()
		for _, p := range f.Profiles {
			used[p.SecurityID] = used[p.SecurityID] || p.Account == account
		}
		f.Mu.Unlock()
	}
	return list(f, f.StoredSecurity, func(s model.Security) bool {
		return s.Account == account && hasFold(fl.Search, s.ID, string(s.Type)) && !used[s.ID]
	}, func(s model.Security) uint64 { return s.CreatedIndex }, page, size)
}

// Certificate implements rest.ConfigReader.
func (f *FakeConfig) Certificate(account, id string) (model.Certificate, error) {
	return pick(f, f.Certs, "certificate", account, id)
}

// ListCertificates implements rest.ConfigReader.
func (f *FakeConfig) ListCertificates(account string, fl model.CertificateFilter, page, size int) (model.Page[model.Certificate], error) {
	p, err := list(f, f.Certs, func(c model.Certificate) bool {
		used := !fl.InUse
		for _, p := range f.Profiles {
			used = used || p.Account == account && p.CertificateID == c.ID
		}
		return used && c.Account == account && hasFold(fl.Search, c.ID) && (fl.ExpiresBefore.IsZero() || c.ValidUntil.Before(fl.ExpiresBefore))
	}, func(c model.Certificate) uint64 { return c.CreatedIndex }, 0, wholeList)
	if fl.SortByID {
		slices.SortFunc(p.Items, func(a, b model.Certificate) int { return strings.Compare(a.ID, b.ID) })
		if fl.Descending {
			slices.Reverse(p.Items)
		}
	}
	return pageOf(p.Items, page, size), err
}

// Account implements rest.ConfigReader.
func (f *FakeConfig) Account(id string) (model.Account, error) {
	return pick(f, f.Accounts, "account", id)
}

// ListAccounts implements rest.ConfigReader.
func (f *FakeConfig) ListAccounts(page, size int) (model.Page[model.Account], error) {
	return list(f, f.Accounts, func(model.Account) bool { return true }, func(a model.Account) uint64 { return a.CreatedIndex }, page, size)
}

// Key implements rest.ConfigReader.
func (f *FakeConfig) Key(id string) (model.Key, error) { return pick(f, f.Keys, "key", id) }

// ListKeys implements rest.ConfigReader.
func (f *FakeConfig) ListKeys(account string, page, size int) (model.Page[model.Key], error) {
	return list(f, f.Keys, func(k model.Key) bool { return k.Account == account }, func(k model.Key) uint64 { return k.CreatedIndex }, page, size)
}

// User implements rest.ConfigReader.
func (f *FakeConfig) User(name string) (model.User, error) { return pick(f, f.Users, "user", name) }

// ListUsers implements rest.ConfigReader.
func (f *FakeConfig) ListUsers(account string, page, size int) (model.Page[model.User], error) {
	return list(f, f.Users, func(u model.User) bool { return u.Account == account }, func(u model.User) uint64 { return u.CreatedIndex }, page, size)
}

// TokenRevoked implements rest.ConfigReader.
func (f *FakeConfig) TokenRevoked(id string) bool {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	return !f.Revoked[id].IsZero()
}

// ListAudit lists the records of an account, newest first.
func (f *FakeConfig) ListAudit(account string, page, size int) (model.Page[model.AuditRecord], error) {
	all := f.AuditOf(account)
	slices.Reverse(all)
	return pageOf(all, page, size), nil
}

// change runs one write under the lock and stamps an index and an audit row.
func (f *FakeConfig) change(by model.Actor, account, action, object string, do func(model.Meta) error) error {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	if f.Fail != nil {
		return f.Fail
	}
	f.index++
	if err := do(model.Meta{CreatedAt: f.now(), UpdatedAt: f.now(), CreatedIndex: f.index, UpdatedIndex: f.index}); err != nil {
		return err // do checks everything before it writes anything
	}
	f.Audit = append(f.Audit, model.AuditRecord{
		Index: f.index, At: f.now(), Account: account, Actor: by.Name, ActorFrom: by.From, RequestID: by.RequestID, Action: action, Object: object,
	})
	return nil
}

var (
	_ rest.ConfigReader = (*FakeConfig)(nil)
	_ rest.ConfigWriter = (*FakeConfig)(nil)
	_ rest.Opener       = (*FakeConfig)(nil)
)

// partOf makes a part of a whole list.
func partOf[T any](all model.Page[T], created func(T) uint64, before uint64, size int) (out model.Part[T]) {
	out.Items, out.Total = []T{}, all.Total
	for _, x := range all.Items {
		if before != 0 && created(x) >= before {
			continue
		}
		if len(out.Items) == size {
			out.Next = created(out.Items[size-1])
			break
		}
		out.Items = append(out.Items, x)
	}
	return out
}

const wholeList = 1 << 20

// SubscriptionsBefore implements rest.ConfigReader.
func (f *FakeConfig) SubscriptionsBefore(account, channel string, fl model.SubscriptionFilter, before uint64, size int) (model.Part[model.Subscription], error) {
	all, _ := f.ListSubscriptions(account, channel, fl, 0, wholeList)
	return partOf(all, func(s model.Subscription) uint64 { return s.CreatedIndex }, before, size), nil
}

// ProfilesBefore implements rest.ConfigReader.
func (f *FakeConfig) ProfilesBefore(account string, fl model.ProfileFilter, before uint64, size int) (model.Part[model.Profile], error) {
	all, _ := f.ListProfiles(account, fl, 0, wholeList)
	return partOf(all, func(p model.Profile) uint64 { return p.CreatedIndex }, before, size), nil
}

// SecurityBefore implements rest.ConfigReader.
func (f *FakeConfig) SecurityBefore(account string, fl model.SecurityFilter, before uint64, size int) (model.Part[model.Security], error) {
	all, _ := f.ListSecurity(account, fl, 0, wholeList)
	return partOf(all, func(s model.Security) uint64 { return s.CreatedIndex }, before, size), nil
}

// CertificatesBefore implements rest.ConfigReader.
func (f *FakeConfig) CertificatesBefore(account string, fl model.CertificateFilter, before uint64, size int) (model.Part[model.Certificate], error) {
	all, _ := f.ListCertificates(account, fl, 0, wholeList)
	return partOf(all, func(c model.Certificate) uint64 { return c.CreatedIndex }, before, size), nil
}

// AccountsBefore implements rest.ConfigReader.
func (f *FakeConfig) AccountsBefore(before uint64, size int) (model.Part[model.Account], error) {
	all, _ := f.ListAccounts(0, wholeList)
	return partOf(all, func(a model.Account) uint64 { return a.CreatedIndex }, before, size), nil
}

// KeysBefore implements rest.ConfigReader.
func (f *FakeConfig) KeysBefore(account string, before uint64, size int) (model.Part[model.Key], error) {
	all, _ := f.ListKeys(account, 0, wholeList)
	return partOf(all, func(k model.Key) uint64 { return k.CreatedIndex }, before, size), nil
}

// UsersBefore implements rest.ConfigReader.
func (f *FakeConfig) UsersBefore(account string, before uint64, size int) (model.Part[model.User], error) {
	all, _ := f.ListUsers(account, 0, wholeList)
	return partOf(all, func(u model.User) uint64 { return u.CreatedIndex }, before, size), nil
}

// QueryAudit implements rest.ConfigReader, without periods and deleted accounts.
func (f *FakeConfig) QueryAudit(q model.AuditQuery, page, size int) (model.Page[model.AuditRecord], error) {
	if q.Of == model.AuditOfDeleted {
		return model.Page[model.AuditRecord]{Page: page, Size: size}, nil
	}
	return f.ListAudit(q.Account, page, size)
}

// QueryAuditBefore implements rest.ConfigReader.
func (f *FakeConfig) QueryAuditBefore(q model.AuditQuery, before uint64, size int) (model.Part[model.AuditRecord], error) {
	all, _ := f.QueryAudit(q, 0, wholeList)
	return partOf(all, func(a model.AuditRecord) uint64 { return a.Index }, before, size), nil
}
