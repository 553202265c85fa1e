package model

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// OpenFunc decrypts a secret that was sealed for a place.
type OpenFunc func(account string, kind Entity, id string, field SecretField, sealed Sealed) (Secret, error)

// Opened returns the profile with the values of its SealedHeaders in Headers, as it was given.
// A value that cannot be decrypted stays SecretMask, and the error names its header.
func (p Profile) Opened(open OpenFunc) (Profile, error) {
	if len(p.SealedHeaders) == 0 {
		return p, nil
	}
	var errs []error
	p.Headers = maps.Clone(p.Headers) // other readers may share them
	for _, name := range slices.Sorted(maps.Keys(p.Headers)) {
		sealed, ok := p.SealedHeaders[name]
		if !ok {
			continue
		}
		plain, err := open(p.Account, EntityProfile, p.ID, HeaderField(name), sealed)
		if err != nil {
			errs = append(errs, fmt.Errorf("open the header %s: %w", name, err))
			continue
		}
		p.Headers[name] = plain.Reveal()
	}
	p.SealedHeaders = nil
	return p, errors.Join(errs...)
}

// UnsealedHeaders lists the secret headers whose values are in Headers, sorted.
func (p Profile) UnsealedHeaders() (names []string) {
	for name := range p.Headers {
		if _, sealed := p.SealedHeaders[name]; !sealed && SecretHeader(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// ValidateHeaders records what is wrong with the headers of a profile.
func ValidateHeaders(headers map[string]string, prefix string, v *Violations) {
	v.headers(path(prefix).of("headers"), slices.Sorted(maps.Keys(headers)), func(name string) (string, bool) { return headers[name], true })
}
