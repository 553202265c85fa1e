package scheme

import (
	_ "embed"
	"strings"
)

//go:embed snippets.txt
var snippetFile string

// Snippet is code with which a receiver verifies requests. It defines a function verify
// and reads the secret from the environment variable WEBHOOK_SECRET.
type Snippet struct {
	// Language is node, python or go, and Title its name for people.
	Language, Title string
	Code            string
}

// Snippets returns code that verifies requests of the scheme, in several languages. Of
// secret, which may be empty, only the form counts: it is not in the code.
func (s Scheme) Snippets(secret string) []Snippet {
	family := s.snippets
	if s.Key == KeyPrefixed && secret != "" && !strings.HasPrefix(secret, SecretPrefix) {
		family = "text"
	}
	names := []string{"$SIGNATURE", strings.ToLower(s.Header())}
	for _, h := range s.Headers {
		names = append(names, "$"+strings.ToUpper(strings.Trim(h.Value, "{}")), strings.ToLower(h.Name))
	}
	fill := strings.NewReplacer(names...)
	out := []Snippet{{Language: "node", Title: "Node.js"}, {Language: "python", Title: "Python"}, {Language: "go", Title: "Go"}}
	// A section begins with "== language family…", and a snippet is all sections that name it.
	for section := range strings.SplitSeq("\n"+snippetFile, "\n== ") {
		head, code, _ := strings.Cut(section, "\n")
		for i := range out {
			if strings.HasPrefix(head, out[i].Language+" ") && strings.Contains(head+" ", " "+family+" ") {
				out[i].Code += fill.Replace(code) + "\n"
			}
		}
	}
	for i := range out {
		out[i].Code = strings.TrimSpace(out[i].Code)
	}
	return out
}
