package main

import (
	"context"
	"errors"
	"math/rand"
	"sync"
	"time"
)

type outcome int

const (
	succeeded outcome = iota
	rejected
	failed
)

// request is a completed request.
type request struct {
	// due is its scheduled start.
	due     time.Time
	ended   time.Time
	outcome outcome
}

// recorder collects requests that complete concurrently.
type recorder struct {
	mutex    sync.Mutex
	requests []request
}

func (r *recorder) run(due time.Time, send func() error) outcome {
	err := send()
	done := request{due: due, ended: time.Now(), outcome: succeeded}
	if errors.Is(err, errServerBusy) {
		done.outcome = rejected
	} else if err != nil {
		done.outcome = failed
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.requests = append(r.requests, done)
	return done.outcome
}

// load writes and reads until the duration has elapsed and all requests have completed. It returns the start of the
// measurement.
func load(ctx context.Context, o options, c *cluster) (writes, reads []request, begin time.Time) {
	var written, read recorder
	var loads sync.WaitGroup
	start := time.Now()
	end := start.Add(o.warmup + o.duration)
	// Values are random slices of a random buffer, so they are distinct and incompressible.
	random := rand.New(rand.NewSource(o.seed))
	randomBytes := make([]byte, 1<<20+o.valueSize)
	random.Read(randomBytes)
	put := func(random *rand.Rand) func() error {
		key, from := writeKey(random.Intn(o.records)), random.Intn(1<<20)
		if o.retry {
			return func() error { return c.raw.Put(ctx, key, randomBytes[from:from+o.valueSize]) }
		}
		return func() error { return c.put(ctx, key, randomBytes[from:from+o.valueSize]) }
	}
	if o.rate > 0 {
		loads.Go(func() {
			atFixedRate(start, end, o.rate, func(due time.Time) {
				send := put(random)
				loads.Go(func() { written.run(due, send) })
			})
		})
	} else {
		for caller := range o.callers {
			random := rand.New(rand.NewSource(o.seed*1_000_003 + int64(caller)))
			loads.Go(func() {
				for time.Now().Before(end) {
					if written.run(time.Now(), put(random)) != succeeded {
						time.Sleep(retryBackoff)
					}
				}
			})
		}
	}
	loads.Go(func() {
		next := 0
		atFixedRate(start, end, o.readRate, func(due time.Time) {
			key := readKey(next % readKeys)
			next++
			loads.Go(func() { read.run(due, func() error { return c.get(ctx, key) }) })
		})
	})
	loads.Wait()
	return written.requests, read.requests, start.Add(o.warmup)
}

// atFixedRate calls begin at a fixed rate (open loop). Only the request timeout bounds the number of requests in
// flight.
func atFixedRate(start, end time.Time, rate float64, begin func(due time.Time)) {
	for count := 0; ; count++ {
		due := start.Add(time.Duration(float64(count) / rate * float64(time.Second)))
		if !due.Before(end) {
			return
		}
		time.Sleep(time.Until(due))
		begin(due)
	}
}
