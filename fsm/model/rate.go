package model

import "cmp"

// Rate is how many requests per second a node accepts with some credentials. 0 stands for
// the default of the node.
type Rate struct {
	// Chosen is the rate that they ask for.
	Chosen int
	// Granted is the rate that the operator allows them.
	Granted int
}

// Rate returns the request rate of the key.
func (k Key) Rate() Rate { return Rate{k.RequestRate, *cmp.Or(k.GrantedRate, &k.RequestRate)} }

// Rate returns the request rate of the user.
func (u User) Rate() Rate { return Rate{Granted: u.GrantedRate} }

// Limit is the rate in force on a node whose default is usual.
func (r Rate) Limit(usual int) int { return min(cmp.Or(r.Chosen, usual), cmp.Or(r.Granted, usual)) }

// Ceiling is the highest rate that callers without admin:accounts can raise the credentials
// to, and that the credentials can give to new ones.
func (r Rate) Ceiling(usual int) int { return min(usual, cmp.Or(r.Granted, usual)) }
