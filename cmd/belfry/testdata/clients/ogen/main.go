// Command ogen calls a node through a client that ogen generated.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"clients/api"

	"github.com/go-faster/jx"
	"github.com/ogen-go/ogen/ogenerrors"
)

type key string

func (k key) APIKeyHeader(context.Context, api.OperationName) (api.APIKeyHeader, error) {
	return api.APIKeyHeader{APIKey: "App " + string(k)}, nil
}

func (key) Basic(context.Context, api.OperationName) (api.Basic, error) {
	return api.Basic{}, ogenerrors.ErrSkipClientSecurity
}

func (key) IBSSOTokenHeader(context.Context, api.OperationName) (api.IBSSOTokenHeader, error) {
	return api.IBSSOTokenHeader{}, ogenerrors.ErrSkipClientSecurity
}

func (key) OAuth2(context.Context, api.OperationName) (api.OAuth2, error) {
	return api.OAuth2{}, ogenerrors.ErrSkipClientSecurity
}

// must gives an answer its type: any other, such as an error, ends the program.
func must[T any](res any, err error) T {
	t, ok := res.(T)
	if err != nil || !ok {
		log.Fatalf("%T %+v, %v", res, res, err)
	}
	return t
}

func main() {
	ctx := context.Background()
	c, err := api.NewClient(os.Args[1], key(os.Args[2]))
	if err != nil {
		log.Fatal(err)
	}
	hook := api.Webhook{NotifyUrl: os.Args[3]}
	must[*api.ProfileIdsHeaders](c.CreateProfile(ctx, &api.ProfileCreate{ProfileId: "ogen", Webhook: api.NewOptWebhook(hook)}))
	must[*api.SubscriptionIdsHeaders](c.CreateSubscription(ctx, &api.SubscriptionCreate{
		SubscriptionId: "ogen", Profile: api.ProfileCreate{ProfileId: "ogen"}, Events: api.Events{api.NewEventNameEventsItem(api.EventNameDELIVERY)},
	}, api.CreateSubscriptionParams{Channel: api.ChannelSMS}))
	event := api.NewEventInPublishEventsReqApplicationJSON(api.EventIn{
		EventId: api.NewOptNilString("ogen-1"), Channel: "SMS", Event: "DELIVERY", Payload: api.EventInPayload{"messageId": jx.Raw(`"ogen-1"`)},
	})
	receipts := publish(ctx, c, &event)
	fmt.Println(receipts.Events[0].EventId, receipts.Events[0].Status, receipts.Events[0].Deliveries)
	for range 100 { // the search shows events a moment later
		list := must[*api.EventList](c.SearchEvents(ctx, api.SearchEventsParams{ProfileId: api.NewOptString("ogen")}))
		if len(list.Events) > 0 {
			fmt.Println(list.Events[0].EventId, list.Events[0].Channel)
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	profile := must[*api.GetProfileOKHeaders](c.GetProfile(ctx, api.GetProfileParams{ProfileId: "ogen"}))
	fmt.Println(profile.Response.Webhook.NotifyUrl)
}
