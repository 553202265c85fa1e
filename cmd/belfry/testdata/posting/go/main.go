// This program makes the calls that a test writes to it, with the Go client. The type driver in
// cmd/belfry describes the lines.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

type call struct {
	ID     int
	Events []client.Event
}

func main() {
	var settings struct {
		URLs     []string
		Key      string
		RetryFor float64
	}
	if err := json.Unmarshal([]byte(os.Args[1]), &settings); err != nil {
		log.Fatal(err)
	}
	c, err := client.New(client.Options{BaseURLs: settings.URLs, Key: client.Secret(settings.Key)})
	if err != nil {
		log.Fatal(err)
	}
	p := client.NewPublisher(c, client.PublisherOptions{RetryFor: time.Duration(settings.RetryFor * float64(time.Second))})
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var k call
		if err := in.Decode(&k); err != nil {
			log.Fatal(err)
		}
		go publish(p, k)
	}
}

func publish(p *client.Publisher, k call) {
	receipts, errs := make([]client.Receipt, len(k.Events)), make([]error, len(k.Events))
	var wg sync.WaitGroup
	for i, e := range k.Events {
		wg.Go(func() { receipts[i], errs[i] = p.Publish(context.Background(), e) })
	}
	wg.Wait()
	reply := map[string]any{"id": k.ID, "receipts": receipts}
	for _, err := range errs {
		if err != nil {
			reply = map[string]any{"id": k.ID, "error": map[string]any{"code": model.CodeOf(err), "text": err.Error()}}
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(reply); err != nil {
		log.Fatal(err)
	}
}
