package migration

import (
	"bytes"
	"context"
	"fmt"
	"math/rand"
	"sort"
	"sync"
	"time"
)

// load holds the callers of the workload and their measurements.
type load struct {
	options Options
	table   *table
	clients *clients
	stop    chan struct{}
	callers sync.WaitGroup

	mutex sync.Mutex
	phase *phase
}

// phase holds the measurements since the last command.
type phase struct {
	name          string
	startedAt     time.Time
	latencies     []time.Duration
	failed        int
	firstFailure  string
	mismatches    int
	firstMismatch string
}

// next reports the current phase and starts a new one. The first call starts the callers.
func (l *load) next(ctx context.Context, name string) {
	l.mutex.Lock()
	ended := l.phase
	l.phase = &phase{name: name, startedAt: time.Now()}
	l.mutex.Unlock()
	if ended != nil {
		ended.report()
		return
	}
	for caller := 0; caller < l.options.Callers; caller++ {
		l.callers.Add(1)
		go func() {
			defer l.callers.Done()
			l.call(ctx, caller)
		}()
	}
}

func (l *load) end() {
	close(l.stop)
	l.callers.Wait()
	if l.phase != nil {
		l.phase.report()
	}
}

// call sends requests sequentially. Each caller owns its keys, so it knows the expected value of each.
func (l *load) call(ctx context.Context, caller int) {
	rng := rand.New(rand.NewSource(l.options.Seed + int64(caller)))
	interval := time.Duration(float64(time.Second) * float64(l.options.Callers) / float64(l.options.OpsPerSecond))
	due := time.Now().Add(time.Duration(rng.Int63n(int64(interval))))
	ownCount := (l.options.RecordCount - caller + l.options.Callers - 1) / l.options.Callers
	for number := 0; l.pause(time.Until(due)); number++ {
		at := caller + rng.Intn(ownCount)*l.options.Callers
		err, mismatch := l.request(ctx, rng, number, at)
		phaseStartedAt := l.record(time.Since(due), err, mismatch)
		due = due.Add(interval)
		// Requests delayed in one phase must not carry over into the next.
		if due.Before(phaseStartedAt) {
			due = phaseStartedAt
		}
	}
}

func (l *load) request(ctx context.Context, rng *rand.Rand, number, at int) (failure error, mismatch error) {
	client, key, known := l.clients.pick(number+at), keyOf(at), l.table.numbers[at]
	defer client.running.Done()
	switch kind := rng.Intn(10); {
	case kind < 5:
		value, err := client.Get(ctx, key)
		if err != nil {
			return err, nil
		}
		if known == 0 && value != nil || known != 0 && !bytes.Equal(value, valueOf(at, known)) {
			return nil, fmt.Errorf("%s has %.40q, and number %d was acknowledged", key, value, known)
		}
	case kind < 6:
		if err := client.Delete(ctx, key); err != nil {
			return l.resolve(ctx, at, 0, err), nil
		}
		l.table.numbers[at] = 0
	default:
		next := uint32(number + 2)
		if err := client.Put(ctx, key, valueOf(at, next)); err != nil {
			return l.resolve(ctx, at, next, err), nil
		}
		l.table.numbers[at] = next
	}
	return nil, nil
}

// resolve determines the outcome of a failed write, so that the key can be checked from then on.
func (l *load) resolve(ctx context.Context, at int, written uint32, cause error) error {
	for attempt := 0; attempt < 10; attempt++ {
		client := l.clients.pick(0)
		value, err := client.Get(ctx, keyOf(at))
		client.running.Done()
		if err != nil {
			continue
		}
		if written == 0 && value == nil || written != 0 && bytes.Equal(value, valueOf(at, written)) {
			l.table.numbers[at] = written
		}
		break
	}
	return cause
}

// record records one request and returns the start time of the current phase.
func (l *load) record(latency time.Duration, failure, mismatch error) time.Time {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.phase.latencies = append(l.phase.latencies, latency)
	if failure != nil {
		l.phase.failed++
		if l.phase.failed == 1 {
			l.phase.firstFailure = failure.Error()
		}
	}
	if mismatch != nil {
		l.phase.mismatches++
		if l.phase.mismatches == 1 {
			l.phase.firstMismatch = mismatch.Error()
		}
	}
	return l.phase.startedAt
}

func (p *phase) report() {
	sort.Slice(p.latencies, func(i, j int) bool { return p.latencies[i] < p.latencies[j] })
	at := func(fraction float64) float64 {
		if len(p.latencies) == 0 {
			return 0
		}
		return float64(p.latencies[int(fraction*float64(len(p.latencies)-1))].Microseconds()) / 1000
	}
	printReport(map[string]any{
		"phase": p.name, "seconds": time.Since(p.startedAt).Seconds(), "requests": len(p.latencies),
		"p50Ms": at(0.5), "p99Ms": at(0.99), "maxMs": at(1),
		"failed": p.failed, "firstFailure": p.firstFailure, "mismatches": p.mismatches, "firstMismatch": p.firstMismatch,
	})
}
