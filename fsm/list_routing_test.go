package fsm

import (
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// Lists and the search find subscriptions by group, and by keyword as routing compares it.
func TestSubscriptions_byKeywordAndGroup(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	rows := []struct {
		id, group string
		keywords  []string
	}{{"1", "Inbound", []string{"Stop", "Straße"}}, {"2", "Inbound", []string{"STOPP", " "}}, {"3", `<in>&"`, []string{"stop!"}}}
	crowdOf(t, s, 1, func(int) model.Subscription { return testSub("a", "plain", "p00000") })
	for _, row := range rows {
		x := testSub("a", row.id, "p00000")
		x.GroupID, x.Keywords = row.group, row.keywords
		mustDo(t, s, CreateSubscription{Header: head(epoch), Subscription: x})
	}
	for _, tc := range []struct {
		f    model.SubscriptionFilter
		want string
	}{
		{model.SubscriptionFilter{Keywords: []string{"STOP"}}, "3 1"},
		{model.SubscriptionFilter{Keywords: []string{"“ｓｔｏｐ”", "STRASSE"}}, "1"},
		{model.SubscriptionFilter{Keywords: []string{"sto"}}, ""},
		{model.SubscriptionFilter{Keywords: []string{" "}}, ""},
		{model.SubscriptionFilter{GroupID: "Inbound"}, "2 1"},
		{model.SubscriptionFilter{GroupID: "inbound"}, ""},
		{model.SubscriptionFilter{GroupID: `<in>&"`}, "3"},
		{model.SubscriptionFilter{GroupID: "Inbound", Keywords: []string{"stop"}}, "1"},
		{model.SubscriptionFilter{Search: "sto"}, "3 2 1"},
		{model.SubscriptionFilter{Search: "strasse"}, "1"},
		{model.SubscriptionFilter{Search: "INBOU"}, "2 1"},
	} {
		for _, channel := range []string{"", "SMS"} {
			page, err := s.ListSubscriptions("a", channel, tc.f, 0, 10)
			var ids []string
			for _, x := range page.Items {
				ids = append(ids, x.ID)
			}
			if got := strings.Join(ids, " "); err != nil || got != tc.want {
				t.Errorf("%+v in %q lists %q (%v), want %q", tc.f, channel, got, err, tc.want)
			}
		}
	}
	for text, want := range map[string][]string{"stop": {"1", "3", "2"}, "STRASSE": {"1"}, "inbound": {"1", "2"}, "start": nil} {
		found, err := s.FindObjects(t.Context(), model.ObjectSearch{Account: "a", Entity: model.EntitySubscription, Text: text, Limit: 10})
		var ids []string
		for _, o := range found {
			ids = append(ids, o.ID)
		}
		if err != nil || !slices.Equal(ids, want) {
			t.Errorf("%q finds %v (%v), want %v", text, ids, err, want)
		}
	}
}
