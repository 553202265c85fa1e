package routing

import (
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func selects(keyword, text string) bool {
	return slices.Contains(Keywords(&model.Subscription{Keywords: []string{keyword}}), FirstWord([]byte(text)))
}

func TestFirstWord(t *testing.T) {
	t.Parallel()
	for keyword, c := range map[string]struct{ hits, misses []string }{
		"HELP": {
			[]string{"HELP me", "help", " \n Help!\nme", `"help", please`, "« help »", "¿Help?", "<help>", "\u200fhelp\u00a0me", "ＨＥＬＰ", "help…"},
			[]string{"", "please HELP", "HELPER", "HELP-ME", "help.example", "!"},
		},
		"#opt-out": {[]string{"OPT-OUT."}, []string{"OPT OUT"}},
		"STOP ALL": {nil, []string{"STOP ALL", "STOP"}},
		"":         {nil, []string{"", "a"}},
		"?":        {[]string{" ? "}, []string{"!", "? why"}},
		"СТОП":     {[]string{"стоп!"}, []string{"стопка"}},
		"GRÜSSE":   {[]string{"grüße", "gru\u0308sse"}, []string{"grusse"}},
		"İPTAL":    {[]string{"iptal", "IPTAL"}, nil},
		"HAYIR":    {[]string{"hayır"}, nil},
		"ΤΕΛΟΣ":    {[]string{"τέλος;"}, nil},
		"帮助":       {[]string{"帮助，谢谢", "「帮助」\u3000我"}, []string{"帮助我"}},
		"مساعدة":   {[]string{"مساعدة؟"}, nil},
		"रुको":     {[]string{"रुको।"}, []string{"रुक"}},
		"❤":        {[]string{"❤\ufe0f you"}, []string{"👍"}},
	} {
		for _, text := range slices.Concat(c.hits, c.misses) {
			if got := selects(keyword, text); got != slices.Contains(c.hits, text) {
				t.Errorf("keyword %q selects %q: %t", keyword, text, got)
			}
		}
		if got := IsWord(keyword); got != (keyword != "STOP ALL") {
			t.Errorf("IsWord(%q) = %t", keyword, got)
		}
	}
}

func TestFirstWord_limit(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("A", maxWordBytes)
	if FirstWord([]byte(longest+"! b")) != longest || FirstWord([]byte(longest+"A")) != "" {
		t.Errorf("the limit of a word is not %d bytes", maxWordBytes)
	}
}

func FuzzFirstWord(f *testing.F) {
	for _, seed := range []string{"help", "İ", "?", "a b", "\xff", "帮，助"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, keyword string) {
		if IsWord(keyword) && Keyword(keyword) != "" && strings.TrimFunc(keyword, isPadding) != "" && !selects(keyword, " ("+keyword+"), please") {
			t.Errorf("%q does not select a message that begins with it", keyword)
		}
	})
}
