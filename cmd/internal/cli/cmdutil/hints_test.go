package cmdutil

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
)

// slowNode gives the same answer to every request, the first time after a delay.
type slowNode struct {
	delay  time.Duration
	answer string
}

func (n *slowNode) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-time.After(n.delay):
		n.delay = 0
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	w := httptest.NewRecorder()
	w.WriteString(n.answer)
	return w.Result(), nil
}

func TestHints_limits(t *testing.T) {
	t.Parallel()
	const five = "this covers only the account own (1 of 9); others: a0, a1, a2, a3, a4"
	for _, tc := range []struct {
		delay  time.Duration
		others int
		want   string
	}{
		{hintTimeout - 1, maxNamed, five + ": use --account ID"},
		{0, maxNamed + 1, five + ", …: use --account ID"},
		{hintTimeout + 1, maxNamed, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			accounts := []string{`{"accountId":"own"}`}
			for i := range tc.others {
				accounts = append(accounts, fmt.Sprintf(`{"accountId":"a%d"}`, i))
			}
			answer := `{"accountId":"own","scopes":["admin:accounts"],"paging":{"totalResults":9},"results":[` + strings.Join(accounts, ",") + `]}`
			c, err := client.New(client.Options{BaseURLs: []string{"http://a"}, AnyServer: true, Transport: &slowNode{tc.delay, answer}})
			if err != nil {
				t.Fatal(err)
			}
			cmd := &cobra.Command{Use: "export"}
			cmd.Flags().String("account", "", "")
			cmd.SetContext(t.Context())
			(&cobra.Command{Use: "belfry"}).AddCommand(cmd)
			if got := strings.Join((&hintQuery{Client: c}).For(cmd, false), "\n"); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestSuggest(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{"serv": "serve", "SEND": "send", "se": "send or serve", "xxrve": "serve", "xxxve": ""} {
		if want != "" {
			want = "; did you mean " + want + "?"
		}
		if got := Suggest(typed, []string{"serve", "send", "send"}); got != want {
			t.Errorf("%s: %q, want %q", typed, got, want)
		}
	}
}
