// A Centrifuge server with history and recovery.
//
//	server ADDRESS
//
// POST /publish sends each element of a JSON array to the channel "events". Other channels are refused.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/centrifugal/centrifuge"
)

const (
	channel     = "events"
	historySize = 300
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect(_ context.Context, event centrifuge.ConnectEvent) (centrifuge.ConnectReply, error) {
	switch event.Token {
	case "":
		return centrifuge.ConnectReply{}, nil // the library refuses a client without credentials
	case "secret":
		return centrifuge.ConnectReply{Credentials: &centrifuge.Credentials{}}, nil
	case "subscribed":
		channels := map[string]centrifuge.SubscribeOptions{channel: {}}
		return centrifuge.ConnectReply{Credentials: &centrifuge.Credentials{}, Subscriptions: channels}, nil
	}
	return centrifuge.ConnectReply{}, centrifuge.DisconnectInvalidToken
}

func subscribe(event centrifuge.SubscribeEvent, reply centrifuge.SubscribeCallback) {
	if event.Channel != channel {
		reply(centrifuge.SubscribeReply{}, centrifuge.ErrorPermissionDenied)
		return
	}
	reply(centrifuge.SubscribeReply{Options: centrifuge.SubscribeOptions{EnableRecovery: true}}, nil)
}

func main() {
	node, err := centrifuge.New(centrifuge.Config{})
	must(err)
	node.OnConnecting(connect)
	node.OnConnect(func(client *centrifuge.Client) { client.OnSubscribe(subscribe) })
	must(node.Run())

	pings := centrifuge.PingPongConfig{PingInterval: 4 * time.Second, PongTimeout: 3 * time.Second}
	http.Handle("/connection/websocket", centrifuge.NewWebsocketHandler(node, centrifuge.WebsocketConfig{PingPongConfig: pings}))
	http.HandleFunc("POST /publish", func(_ http.ResponseWriter, request *http.Request) {
		var messages []json.RawMessage
		must(json.NewDecoder(request.Body).Decode(&messages))
		for _, message := range messages {
			_, err := node.Publish(channel, message, centrifuge.WithHistory(historySize, time.Hour))
			must(err)
		}
	})
	must(http.ListenAndServe(os.Args[1], nil))
}
