package model

import (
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
	return replaceSecrets(raw, func(_, _ string) string { return SecretMask })
}

// IsMaskedURL reports whether a URL has SecretMask in it, as one does that MaskURL has changed.
func IsMaskedURL(raw string) bool { return strings.Contains(raw, SecretMask) }

// URLSecrets lists the texts by which a response could repeat what MaskURL hides. A short query value
// counts only with its name, because alone it may be an ordinary word.
func URLSecrets(raw string) (secrets []string) {
	replaceSecrets(raw, func(name, value string) string {
		if len(value) < SecretSegmentLength {
			value = name + value
		}
		secrets = append(secrets, value)
		if plain, err := url.PathUnescape(value); err == nil && plain != value {
			secrets = append(secrets, plain)
		}
		return ""
	})
	return secrets
}

// replaceSecrets puts what replace returns in place of each secret part of a URL. name is that of a
// query parameter with its "=", or empty. The text is not parsed, so all else stays as it is spelled.
func replaceSecrets(raw string, replace func(name, value string) string) string {
	address, query, hasQuery := strings.Cut(raw, "?")
	const beforePath = 3 // "https:", "" and the host
	segments := strings.Split(address, "/")
	for i, segment := range segments {
		if i >= beforePath && len(segment) >= SecretSegmentLength {
			segments[i] = replace("", segment)
		}
	}
	address = strings.Join(segments, "/")
	if !hasQuery {
		return address
	}
	parameters := strings.Split(query, "&")
	for i, parameter := range parameters {
		// Without "=", or with it only as the padding of base64, the whole parameter is a value.
		valueAt := strings.IndexByte(strings.TrimRight(parameter, "="), '=') + 1
		if name, value := parameter[:valueAt], parameter[valueAt:]; value != "" {
			parameters[i] = name + replace(name, value)
		}
	}
	return address + "?" + strings.Join(parameters, "&")
}
