// An event-stream server that replays from the event that Last-Event-ID names, and so repeats that event.
//
//	r3labs ADDRESS
//
// POST /publish sends each element of a JSON array to GET /events?stream=events.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"

	"github.com/r3labs/sse/v2"
)

func main() {
	server := sse.New()
	server.CreateStream("events")
	http.Handle("/events", server)
	http.HandleFunc("/publish", func(w http.ResponseWriter, r *http.Request) {
		var messages []json.RawMessage
		if err := json.NewDecoder(r.Body).Decode(&messages); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
		for _, message := range messages {
			server.Publish("events", &sse.Event{Data: message})
		}
	})
	log.Fatal(http.ListenAndServe(os.Args[1], nil))
}
