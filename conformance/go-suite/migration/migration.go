// Package migration reads and writes raw keys at a steady rate while a cluster migrates from API V1 to API V2 or back.
// It tracks the expected value of every key, checks each read, and finally checks all keys.
package migration

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/tikv/client-go/v2/config"
	"github.com/tikv/client-go/v2/rawkv"
)

// Options set the size of the workload.
type Options struct {
	PD          string
	RecordCount int
	// OpsPerSecond of all callers together.
	OpsPerSecond int
	Callers      int
	Seed         int64
}

// Run loads the records and then executes the commands on standard input:
//
//	phase NAME VERSION   from now on use clients of v1, v2 or both; report the phase before
//	end VERSION          stop, report the last phase, and compare all keys through a client of this version
//
// Each report is a line of JSON on standard output.
func Run(options Options) error {
	ctx := context.Background()
	first, err := connect(ctx, options.PD, kvrpcpb.APIVersion_V1)
	if err != nil {
		return err
	}
	defer first.Close()
	table := newTable(options.RecordCount)
	if err := table.load(ctx, first); err != nil {
		return err
	}
	printReport(map[string]any{"loaded": options.RecordCount})

	clients := &clients{v1: &client{Client: first}}
	load := &load{options: options, table: table, clients: clients, stop: make(chan struct{})}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		words := strings.Fields(lines.Text())
		switch {
		case len(words) == 3 && words[0] == "phase":
			if err := clients.use(ctx, options.PD, words[2]); err != nil {
				return err
			}
			load.next(ctx, words[1])
		case len(words) == 2 && words[0] == "end":
			load.end()
			if err := clients.use(ctx, options.PD, words[1]); err != nil {
				return err
			}
			checked, err := table.check(ctx, clients.pick(0).Client)
			if err != nil {
				return err
			}
			printReport(map[string]any{"checked": checked})
			return nil
		default:
			return fmt.Errorf("unknown command %q", lines.Text())
		}
	}
	return fmt.Errorf("standard input ended without the command end")
}

func connect(ctx context.Context, pd string, version kvrpcpb.APIVersion) (*rawkv.Client, error) {
	return rawkv.NewClientWithOpts(ctx, []string{pd},
		rawkv.WithAPIVersion(version), rawkv.WithSecurity(config.DefaultConfig().Security))
}

func printReport(report any) {
	line, err := json.Marshal(report)
	if err != nil {
		panic(err)
	}
	fmt.Println(string(line))
}

// client tracks its in-flight requests, so that they can be drained.
type client struct {
	*rawkv.Client
	running sync.WaitGroup
}

// clients is the set of clients that the callers currently use.
type clients struct {
	mutex  sync.RWMutex
	v1, v2 *client
	inUse  []*client
}

// use switches to the clients of another API version, and waits for the in-flight requests of the previous clients.
func (c *clients) use(ctx context.Context, pd, version string) error {
	before := c.inUse
	if err := c.replace(ctx, pd, version); err != nil {
		return err
	}
	for _, each := range before {
		if !slices.Contains(c.inUse, each) {
			each.running.Wait()
		}
	}
	return nil
}

func (c *clients) replace(ctx context.Context, pd, version string) error {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if version != "v1" && c.v2 == nil {
		connected, err := connect(ctx, pd, kvrpcpb.APIVersion_V2)
		if err != nil {
			return fmt.Errorf("a client of API V2 cannot connect: %w", err)
		}
		c.v2 = &client{Client: connected}
	}
	switch version {
	case "v1":
		c.inUse = []*client{c.v1}
	case "v2":
		c.inUse = []*client{c.v2}
	case "both":
		c.inUse = []*client{c.v1, c.v2}
	default:
		return fmt.Errorf("unknown client version %q: want v1, v2 or both", version)
	}
	return nil
}

// pick returns a client for one request. The caller must call running.Done when the request has finished.
func (c *clients) pick(number int) *client {
	c.mutex.RLock()
	defer c.mutex.RUnlock()
	picked := c.inUse[number%len(c.inUse)]
	picked.running.Add(1)
	return picked
}

// table is the expected state: for each key, the number of its last write, or 0 if it was deleted.
type table struct {
	numbers []uint32
}

func newTable(recordCount int) *table {
	return &table{numbers: make([]uint32, recordCount)}
}

const batchCount = 512

func (t *table) load(ctx context.Context, client *rawkv.Client) error {
	for start := 0; start < len(t.numbers); start += batchCount {
		var keys, values [][]byte
		for at := start; at < min(start+batchCount, len(t.numbers)); at++ {
			t.numbers[at] = 1
			keys = append(keys, keyOf(at))
			values = append(values, valueOf(at, 1))
		}
		if err := client.BatchPut(ctx, keys, values); err != nil {
			return fmt.Errorf("loading: %w", err)
		}
	}
	return nil
}

// check reads all keys. It returns how many there are.
func (t *table) check(ctx context.Context, client *rawkv.Client) (int, error) {
	next, found := []byte("user"), 0
	at := 0
	for {
		keys, values, err := client.Scan(ctx, next, []byte("uses"), 10_000)
		if err != nil {
			return 0, fmt.Errorf("checking: %w", err)
		}
		for index, key := range keys {
			for at < len(t.numbers) && t.numbers[at] == 0 {
				at++
			}
			if at == len(t.numbers) {
				return 0, fmt.Errorf("%s exists but was never written", key)
			}
			if !bytes.Equal(key, keyOf(at)) || !bytes.Equal(values[index], valueOf(at, t.numbers[at])) {
				return 0, fmt.Errorf("expected %s (number %d), found %s: %.40q", keyOf(at), t.numbers[at], key, values[index])
			}
			at++
			found++
		}
		if len(keys) < 10_000 {
			break
		}
		next = append(keys[len(keys)-1], 0)
	}
	for ; at < len(t.numbers); at++ {
		if t.numbers[at] != 0 {
			return 0, fmt.Errorf("%s (number %d) is lost", keyOf(at), t.numbers[at])
		}
	}
	return found, nil
}

func keyOf(at int) []byte {
	return fmt.Appendf(nil, "user%09d", at)
}

// valueOf returns a value of about 100 bytes, derived from the key and the number.
func valueOf(at int, number uint32) []byte {
	return bytes.Repeat(fmt.Appendf(nil, "%09d %09d ", at, number), 5)
}

// pause sleeps for the given time. It returns false if the load has been stopped.
func (l *load) pause(wait time.Duration) bool {
	if wait <= 0 {
		select {
		case <-l.stop:
			return false
		default:
			return true
		}
	}
	select {
	case <-l.stop:
		return false
	case <-time.After(wait):
		return true
	}
}
