// Command linearizable checks a history of append-only streams with Porcupine.
//
// It reads one JSON operation per line and prints Ok, Illegal or Unknown (out of time).
// The exit status is 0 for Ok, 1 for the other results and 2 for invalid input.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

type operation struct {
	Kind     string // "append" or "read"
	Stream   string
	Call     int64
	Return   int64
	Length   int      // of the stream after the operation, in messages
	Messages []string // the one appended, or the last ones of the stream as read
}

// A stream is an immutable list, newest message first, so that states share their history.
type stream struct {
	length   int
	message  string
	previous *stream
}

func step(state, input, _ any) (bool, any) {
	s, op := state.(*stream), input.(operation)
	if op.Kind == "append" {
		return op.Length == s.length+1, &stream{s.length + 1, op.Messages[0], s}
	}
	if op.Length != s.length || len(op.Messages) > s.length {
		return false, state
	}
	for i := len(op.Messages) - 1; i >= 0; i, s = i-1, s.previous {
		if op.Messages[i] != s.message {
			return false, state
		}
	}
	return true, state
}

func equal(first, second any) bool {
	for a, b := first.(*stream), second.(*stream); a != b; a, b = a.previous, b.previous {
		if a.length != b.length || a.message != b.message {
			return false
		}
	}
	return true
}

func byStream(history []porcupine.Operation) (parts [][]porcupine.Operation) {
	streams := map[string][]porcupine.Operation{}
	for _, op := range history {
		name := op.Input.(operation).Stream
		streams[name] = append(streams[name], op)
	}
	for _, part := range streams {
		parts = append(parts, part)
	}
	return parts
}

func main() {
	var history []porcupine.Operation
	decoder := json.NewDecoder(os.Stdin)
	decoder.DisallowUnknownFields()
	for decoder.More() {
		var op operation
		if err := decoder.Decode(&op); err != nil {
			fmt.Fprintf(os.Stderr, "linearizable: operation %d: %v\n", len(history)+1, err)
			os.Exit(2)
		}
		history = append(history, porcupine.Operation{Input: op, Call: op.Call, Return: op.Return})
	}
	if len(history) == 0 {
		fmt.Fprintln(os.Stderr, "linearizable: the history is empty")
		os.Exit(2)
	}
	model := porcupine.Model{Partition: byStream, Init: func() any { return &stream{} }, Step: step, Equal: equal}
	result := porcupine.CheckOperationsTimeout(model, history, 2*time.Minute)
	fmt.Println(result)
	if result != porcupine.Ok {
		os.Exit(1)
	}
}
