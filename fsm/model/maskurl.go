package model

import (
	"iter"
	"net/url"
	"strings"
)

// SecretSegmentLength is the length from which a segment of a URL's path counts as a secret.
const SecretSegmentLength = 20

// MaskedURLProblem is why a URL that was copied from its masked form cannot be used.
const MaskedURLProblem = "contains " + SecretMask + ", which stands for a hidden part of a URL: give the whole URL"

// MaskURL returns a URL as it is shown outside of its profile: with SecretMask in place of every query
// value and every long path segment, because a URL can be a password.
func MaskURL(raw string) string {
	var b strings.Builder
	copied := 0
	for part := range secretParts(raw) {
		b.WriteString(raw[copied:part.value] + SecretMask)
		copied = part.end
	}
	return b.String() + raw[copied:]
}

// IsMaskedURL reports whether a URL has SecretMask in it, as one does that MaskURL has changed.
func IsMaskedURL(raw string) bool { return strings.Contains(raw, SecretMask) }

// URLSecrets lists the texts by which a response could repeat what MaskURL hides. A short query value
// counts only with its name, because alone it may be an ordinary word.
func URLSecrets(raw string) (secrets []string) {
	for part := range secretParts(raw) {
		secret := raw[part.value:part.end]
		if len(secret) < SecretSegmentLength {
			secret = raw[part.start:part.end]
		}
		secrets = append(secrets, secret)
		if plain, err := url.PathUnescape(secret); err == nil && plain != secret {
			secrets = append(secrets, plain)
		}
	}
	return secrets
}

// urlPart has the offsets of a path segment or a query parameter, and of its value behind a name.
type urlPart struct{ start, value, end int }

// secretParts finds the secret parts of a URL, in order. It does not parse the URL, so that all else
// stays as it is spelled.
func secretParts(raw string) iter.Seq[urlPart] {
	return func(yield func(urlPart) bool) {
		const beforePath = 3 // segments: the scheme, an empty one and the host
		address, query, _ := strings.Cut(raw, "?")
		at, seen := 0, 0
		for segment := range strings.SplitSeq(address, "/") {
			if seen >= beforePath && len(segment) >= SecretSegmentLength && !yield(urlPart{at, at, at + len(segment)}) {
				return
			}
			at, seen = at+len(segment)+1, seen+1
		}
		for parameter := range strings.SplitSeq(query, "&") {
			// Without "=", or with it only as the padding of base64, the whole parameter is a value.
			name := strings.IndexByte(strings.TrimRight(parameter, "="), '=') + 1
			if parameter != "" && !yield(urlPart{at, at + name, at + len(parameter)}) {
				return
			}
			at += len(parameter) + 1
		}
	}
}
