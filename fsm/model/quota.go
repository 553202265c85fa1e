package model

import (
	"maps"
	"slices"
)

// Quota names a bound of what an account may own, or the cluster.
type Quota string

// The quotas. QuotaAccounts is the cluster's own; the others are of each account.
const (
	QuotaAccounts      Quota = "accounts"
	QuotaSubscriptions Quota = "subscriptions"
	QuotaProfiles      Quota = "profiles"
	QuotaSecurity      Quota = "securitySettings"
	QuotaCertificates  Quota = "certificates"
	QuotaKeys          Quota = "keys"
	QuotaUsers         Quota = "users"
)

// MaxQuota is the highest number that a quota can be set to.
const MaxQuota = 100_000_000

// Quotas are numbers that were set, or defaults.
type Quotas map[Quota]int

// QuotaPatch changes quotas: null leaves one to its default again.
type QuotaPatch map[Quota]Opt[int]

// QuotaUse is a quota as it is now.
type QuotaUse struct {
	Quota Quota `json:"quota"`
	Limit int   `json:"limit"`
	Used  int   `json:"used"`
	// Default: nobody has set it here.
	Default bool `json:"default"`
}

// AccountQuotas are the quotas of each account, in the order in which they are shown.
func AccountQuotas() []Quota {
	return []Quota{QuotaSubscriptions, QuotaProfiles, QuotaSecurity, QuotaCertificates, QuotaKeys, QuotaUsers}
}

// ClusterQuotas are those that can be set for the cluster: its own, and the
// defaults of accounts.
func ClusterQuotas() []Quota { return append([]Quota{QuotaAccounts}, AccountQuotas()...) }

// DefaultQuotas hold where nothing is set. Apply works with them: other numbers
// need another feature level.
func DefaultQuotas() Quotas {
	return Quotas{
		QuotaAccounts:      2_000_000,
		QuotaSubscriptions: 1_000_000,
		QuotaProfiles:      100_000,
		QuotaSecurity:      100_000,
		QuotaCertificates:  10_000,
		QuotaKeys:          10_000,
		QuotaUsers:         10_000,
	}
}

// Text is what the quota counts, for people.
func (q Quota) Text() string {
	if q == QuotaSecurity {
		return "authentication settings"
	}
	return string(q)
}

// ValidateQuotas checks a change of the quotas of an account, or of the cluster.
func ValidateQuotas(p QuotaPatch, ofCluster bool, v *Violations) {
	known, what := AccountQuotas(), "is not an account quota"
	if ofCluster {
		known, what = ClusterQuotas(), "is not a quota"
	}
	for _, q := range slices.Sorted(maps.Keys(p)) {
		switch n := p[q]; {
		case !slices.Contains(known, q):
			v.Add(string(q), "%s", what)
		case !n.Null && (n.Value < 0 || n.Value > MaxQuota):
			v.Add(string(q), "must be between 0 and %d, or null for the default", MaxQuota)
		}
	}
}
