package events_test

import (
	"testing"

	"example.com/belfry/api/internal/apitest"
)

func TestSentBody(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	for _, sc := range []apitest.Scenario{
		{URL: "d1/body", Key: apitest.KeyFull, Status: 200, Has: []string{"acme.example&{d1  0 }"}},
		{URL: "d1/body?eventId=e1&attempt=2&webhookId=bat_1&accountId=acme", Key: apitest.KeyAdmin, Status: 200, Has: []string{"{d1 e1 2 bat_1}"}},
		{URL: "d1/body", Key: apitest.KeyAdmin, Status: 404},
		{URL: "d1/body", Key: apitest.KeyRead, Status: 403},
		{URL: "d1/body?attempt=0", Key: apitest.KeyFull, Status: 400},
		{URL: "d1/body?webhookId=bat_1", Key: apitest.KeyFull, Status: 400},
	} {
		sc.Method, sc.URL = "GET", "/events/1/deliveries/"+sc.URL
		sc.On(t, h)
	}
}
