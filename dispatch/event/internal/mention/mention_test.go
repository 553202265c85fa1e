package mention

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// The reference states the rule for numbers in ASCII texts without escapes, (0) and exponents. It
// tries every piece of a text for one number at a time.
var (
	refRun       = regexp.MustCompile(`\d+`)
	refGroups    = regexp.MustCompile(`^\d+([ ./()+-]{1,7}\d+)+$`)
	refBefore    = regexp.MustCompile(`(\d?)(\D?)(\d+)(\)?)([ +./-]?)\(?$`)
	refBehind    = regexp.MustCompile(`^([ +./-])(\d+)(.?)(.?)`)
	refOwnBefore = regexp.MustCompile(`(\d[ +./-]?){6}\d\)?[ /]?\(?$`)
	refOwnBehind = regexp.MustCompile(`^[ /](\d[ +./-]?){6}\d`)
	refLetter    = regexp.MustCompile(`^[A-Za-z]$`)
	refPlus      = regexp.MustCompile(`(^|[^A-Za-z0-9])\+$`)
	refPath      = regexp.MustCompile(`/\+?$`)
	refThree     = regexp.MustCompile(`^(\d+) ?[-./] ?(\d+) ?[-./] ?(\d+)`)
	refDotted    = regexp.MustCompile(`^[\d.]+`)
	refColons    = regexp.MustCompile(`^\d+:\d+`)
	refUUID      = regexp.MustCompile(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)
	refLayouts   = []string{"2006 1 2", "2 1 2006", "1 2 2006"}
)

func refTied(separator, sign, beyond string) bool {
	return sign != "" && sign != separator && strings.Contains(":,./-", sign) && refRun.MatchString(beyond)
}

func refLonger(before, behind string, digits int) bool {
	if m := refBefore.FindStringSubmatch(before); m != nil && !refOwnBefore.MatchString(before) {
		beyond, far, group, closed, separator := m[1], m[2], m[3], m[4] != "", m[5]
		if far == "" {
			group = beyond + group
		}
		own := refLetter.MatchString(far) || far+separator == "//" || refTied(separator, far, beyond)
		if len(group) < 7 && (closed && (far == "(" || far == "+") || !closed && !own) {
			return true
		}
	}
	m := refBehind.FindStringSubmatch(behind)
	if m == nil || len(m[2]) >= 7 || refOwnBehind.MatchString(behind) || refLetter.MatchString(m[3]) || refTied(m[1], m[3], m[4]) || m[1] == "/" && refPath.MatchString(before) {
		return false
	}
	return digits < 10 || m[1]+m[3] != "  " || !refLetter.MatchString(m[4])
}

func refNational(piece string) bool {
	for _, run := range refRun.FindAllStringIndex(piece, -1) {
		if m := refThree.FindStringSubmatch(piece[run[0]:]); m != nil && slices.ContainsFunc(refLayouts, func(layout string) bool {
			date, err := time.Parse(layout, strings.Join(m[1:], " "))
			return err == nil && date.Year() >= 1900 && date.Year() < 2100
		}) {
			return true
		}
	}
	dotted := refDotted.FindString(piece)
	_, err := netip.ParseAddr(dotted)
	return err == nil || strings.Count(dotted, ".") == 1 && !strings.HasSuffix(dotted, ".")
}

func refInTimeOrUUID(text string, from, to int) bool {
	for i := range to {
		n := len(refUUID.FindString(text[i:]))
		if clock := refColons.FindString(text[i:]); clock != "" && (i == 0 || !isDigit(text[i-1])) {
			if _, err := time.Parse("15:04", clock); err == nil {
				n = len(clock)
			}
		}
		if n > 0 && i+n > from {
			return true
		}
	}
	return false
}

func refHas(text, digits string) bool {
	runs := refRun.FindAllStringIndex(text, -1)
	for i, first := range runs {
		all := ""
		for k, last := range runs[i:] {
			if all += text[last[0]:last[1]]; strings.TrimPrefix(all, "00") != digits {
				continue
			}
			before, piece, behind := text[:first[0]], text[first[0]:last[1]], text[last[1]:]
			if k == 0 || refGroups.MatchString(piece) && !strings.Contains(piece, ". ") && !refLonger(before, behind, len(digits)) &&
				(refPlus.MatchString(before) || !refNational(piece)) && !refInTimeOrUUID(text, first[0], last[1]) {
				return true
			}
		}
	}
	return false
}

func pick(r *rand.Rand, of ...string) string { return of[r.IntN(len(of))] }

// written returns digits in one of the ways in which people write a phone number.
func written(r *rand.Rand, digits string) string {
	text, separator := pick(r, "", "", "+", "00"), pick(r, "", " ", " ", "-", "-", ".", "/")
	for len(digits) > 4 {
		n := 1 + r.IntN(4)
		text += digits[:n] + separator
		if r.IntN(8) == 0 {
			text += pick(r, " ", "(", ") ", "- ")
		}
		digits = digits[n:]
	}
	return text + digits
}

// figure returns something with digits that is no phone number, with the same digits if it can.
func figure(r *rand.Rand) string {
	at := time.Date(2020+r.IntN(8), 12, 20+r.IntN(9), 20, 26, 12, 27e7, time.UTC)
	return pick(r,
		at.Format(pick(r, time.DateOnly, time.DateTime, time.RFC3339Nano, time.RFC1123Z, "02.01.2006", "01/02/2006", "2006/01/02", "15:04", "15:04:05.00", "2006.0102")),
		fmt.Sprintf("20.26.12.%d", 20+r.IntN(9)), fmt.Sprintf("%08x-2026-1227-a716-%012x", r.Uint32()|0xa0a0a0a0, r.Int64N(1<<48)|0xa0a0a0a0a0a0))
}

func indexOf(terms ...Term) *Index {
	var ix Index
	for i, t := range terms {
		ix.Add(i, []Term{t})
	}
	return &ix
}

var people = []string{"385911234567", "3859112345678", "911234567", "2025550123", "20261227", "27122026", "12272026", "2026122720", "1234567"}

func indexOfPeople() *Index {
	var terms []Term
	for _, digits := range people {
		terms = append(terms, Term{number, digits})
	}
	return indexOf(terms...)
}

func TestNumbers_agreeWithTheReference(t *testing.T) {
	t.Parallel()
	r, ix, hits := rand.New(rand.NewPCG(1, 40)), indexOfPeople(), 0
	const texts = 4000
	for range texts {
		text := ""
		for range 1 + r.IntN(4) {
			text += pick(r, written(r, pick(r, people...)), written(r, pick(r, people...)), figure(r), pick(r, "2", "17", "(2", "v1", "9am", "calls", "24/7", "1,50", "(091)"))
			text += pick(r, " ", " ", " ", "-", "/", ", ", ". ", " - ", ";", "+")
		}
		got := ix.Find(nil, text)
		hits += len(got)
		for i, digits := range people {
			if want := refHas(text, digits); slices.Contains(got, i) != want {
				t.Fatalf("%s in %q: want %t", digits, text, want)
			}
		}
	}
	if hits < texts/2 {
		t.Errorf("only %d matches: the texts are too easy", hits)
	}
}

func TestNumbers_areNotInOtherFigures(t *testing.T) {
	t.Parallel()
	r, ix := rand.New(rand.NewPCG(2, 40)), indexOfPeople()
	for range 2000 {
		if text := figure(r) + pick(r, " ", " - ", "/", ", ", " to ") + figure(r); ix.Find(nil, text) != nil {
			t.Fatalf("a number is found in %q", text)
		}
	}
}

// The reference for values and addresses is what the documents were made of.
func TestFind_inGeneratedDocuments(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(3, 40))
	terms := []Term{
		Value("cus_Q81xT1"), Value("cus_Q81xT12"), Value("us_Q81xT1"), Value(`a "b"/č&d`), Value("cus_q81xt1"),
	}
	for _, text := range []string{"ann@example.com", "jo.ann@example.com", "ann@example.com.au"} {
		terms = append(terms, Term{address, text})
	}
	ix := indexOf(terms...)
	for range 2000 {
		var want []int
		document := map[string]any{}
		for n := range r.IntN(4) {
			i := r.IntN(len(terms))
			text, name := terms[i].text, fmt.Sprint("m", n)
			nested, _ := json.Marshal([]string{text})
			places := []any{text, []any{1, map[string]string{"id": text}}, string(nested), "See https://a.example/?x=1&c=" + url.QueryEscape(text) + "."}
			if terms[i].kind == address {
				places = append(places, "Write to <"+strings.ToUpper(text)+">")
			} else {
				places = append(places, "/v1/"+url.PathEscape(text)+"/orders")
			}
			if terms[i].kind == value && r.IntN(3) == 0 {
				document[text] = "Hello " + text
				continue
			}
			document[name], want = places[r.IntN(len(places))], append(want, i)
		}
		payload, _ := json.Marshal(document)
		got := ix.Find(payload)
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, slices.Compact(want)) {
			t.Fatalf("%s has %v, want %v", payload, got, want)
		}
	}
}

// Whatever surrounds them, a run of digits and a whole value are found.
func FuzzFind(f *testing.F) {
	f.Add("1 2 (0)", `\u00`)
	f.Add(`["\`, "1.5e+ (0")
	f.Add("/=%2F+", "\xff@\xc4")
	ix := indexOf(Term{number, "385911234567"}, Value("cus_Q81xT1"), Term{address, "ann@example.com"})
	f.Fuzz(func(t *testing.T, before, after string) {
		ix.Find([]byte(before+after), before+"385 91 123 4567"+after)
		if !slices.Contains(ix.Find(nil, before+"-385911234567-"+after), 0) {
			t.Error("the run is not found")
		}
		payload, _ := json.Marshal([]string{before, "cus_Q81xT1", after})
		if !slices.Contains(ix.Find(payload), 1) || !slices.Contains(ix.Find(nil, before+" /c/cus_Q81xT1/"+after), 1) {
			t.Error("the value is not found")
		}
	})
}
