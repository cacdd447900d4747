// Command porcupine checks a history of compare-and-swap registers for linearizability.
//
// Usage: porcupine HISTORY.jsonl TIMEOUT_PER_KEY
//
// It prints "Ok KEY", "Illegal KEY" or "Unknown KEY" (timed out) for each key, and draws the first illegal one in HISTORY.jsonl.html.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

// operation is RegisterOperation of ../src/chaos/history.ts.
type operation struct {
	Key, Outcome, Found, Written string
	Client                       int
	InvokedUs, ReturnedUs        int64
}

var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		op := input.(operation)
		if op.Outcome == "read" {
			return state == op.Found, state
		}
		return state == op.Found, op.Written
	},
	DescribeOperation: func(input, _ any) string {
		op := input.(operation)
		return fmt.Sprintf("%s %q %s", op.Outcome, op.Found, op.Written)
	},
}

// resolve eliminates the swaps with an unknown outcome, each of which would double the search space. Values are unique
// and every operation reports the value that it found. So a swap whose value was observed took effect at some time
// after its invocation, and all other unknown swaps can be dropped.
func resolve(ops []operation) (history []porcupine.Operation) {
	found := map[string]bool{}
	var end int64
	for _, op := range ops {
		found[op.Found] = true
		end = max(end, op.ReturnedUs)
	}
	for _, op := range ops {
		if op.Outcome == "unknown" {
			if !found[op.Written] {
				continue
			}
			op.ReturnedUs = end
		}
		history = append(history, porcupine.Operation{ClientId: op.Client, Input: op, Call: op.InvokedUs, Return: op.ReturnedUs})
	}
	return history
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: porcupine HISTORY.jsonl TIMEOUT_PER_KEY")
	}
	timeout, err := time.ParseDuration(os.Args[2])
	exitOn(err)
	file, err := os.Open(os.Args[1])
	exitOn(err)
	byKey := map[string][]operation{}
	for decoder := json.NewDecoder(file); ; {
		var op operation
		if err = decoder.Decode(&op); err == io.EOF {
			break
		}
		exitOn(err)
		byKey[op.Key] = append(byKey[op.Key], op)
	}
	visualized := false
	for key, ops := range byKey {
		result, info := porcupine.CheckOperationsVerbose(register, resolve(ops), timeout)
		fmt.Println(result, key)
		if result == porcupine.Illegal && !visualized {
			exitOn(porcupine.VisualizePath(register, info, os.Args[1]+".html"))
			visualized = true
		}
	}
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
