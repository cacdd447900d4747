// Command timeline writes to a TiKV-compatible cluster at a steady rate and prints what happened in each second, as
// one JSON object. A write that the cluster rejects as busy is counted, and retried only with -retry. Meanwhile,
// another region is read.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"
)

type options struct {
	address   string
	rate      float64
	callers   int
	readRate  float64
	warmup    time.Duration
	duration  time.Duration
	timeout   time.Duration
	records   int
	valueSize int
	seed      int64
	retry     bool
}

func main() {
	var o options
	flag.StringVar(&o.address, "address", "", "host:port of PD")
	flag.Float64Var(&o.rate, "rate", 0, "writes per second (open loop); 0 = closed loop")
	flag.IntVar(&o.callers, "callers", 32, "with -rate 0: callers, each with one write in flight")
	flag.Float64Var(&o.readRate, "read-rate", 20, "reads of the other region per second")
	flag.DurationVar(&o.warmup, "warmup", 0, "warm-up time before measuring")
	flag.DurationVar(&o.duration, "duration", 5*time.Second, "how long to measure")
	flag.DurationVar(&o.timeout, "timeout", time.Minute, "request timeout")
	flag.IntVar(&o.records, "records", 10000, "distinct keys that are written")
	flag.IntVar(&o.valueSize, "value-size", 4096, "value size in bytes")
	flag.Int64Var(&o.seed, "seed", 1, "seed of keys and values")
	flag.BoolVar(&o.retry, "retry", false, "write through client-go, which backs off and retries when a store is busy")
	flag.Parse()
	if err := run(context.Background(), o); err != nil {
		fmt.Fprintln(os.Stderr, "timeline:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) error {
	cluster, err := connect(ctx, o.address, o.timeout)
	if err != nil {
		return fmt.Errorf("connect to %s: %w", o.address, err)
	}
	defer cluster.close()
	if err := cluster.prepareReads(ctx); err != nil {
		return fmt.Errorf("prepare the region for reads: %w", err)
	}
	writes, reads, begin := load(ctx, o, cluster)
	result := summarize(writes, reads, begin, o.duration)
	// A stalled cluster may acknowledge all writes after the measurement, which is a valid result. One that acknowledges
	// none is broken.
	if !slices.ContainsFunc(writes, func(write request) bool { return write.outcome != failed }) {
		return fmt.Errorf("all %d writes failed: %w", len(writes), cluster.lastFailure())
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}
