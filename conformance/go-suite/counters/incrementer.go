package counters

import (
	"context"
	"fmt"
	"math/rand"
	"strconv"
	"sync"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/txnkv"
	"stratakv/conformance/go-suite/revision"
)

// callersPerWorker is the number of concurrent callers in each process.
const callersPerWorker = 8

// gracePeriod is how long a caller without a successful increment keeps trying after the deadline.
const gracePeriod = 30 * time.Second

// incrementer implements one way to increment counters.
type incrementer struct {
	mode string
	rev  revision.Revision
	raw  *rawkv.Client
	txn  *txnkv.Client
}

func open(pd, mode string, rev revision.Revision) (*incrementer, error) {
	b := &incrementer{mode: mode, rev: rev}
	var err error
	switch mode {
	case "raw-cas":
		if b.raw, err = rawkv.NewClientWithOpts(context.Background(), []string{pd}); err != nil {
			return nil, err
		}
		b.raw.SetAtomicForCAS(true)
	case "two-phase", "async-commit", "one-phase":
		if b.txn, err = txnkv.NewClient([]string{pd}); err != nil {
			return nil, err
		}
	default:
		return nil, fmt.Errorf("unknown mode %q: %v", mode, Modes)
	}
	return b, nil
}

func (b *incrementer) close() {
	if b.raw != nil {
		b.raw.Close()
	}
	if b.txn != nil {
		b.txn.Close()
	}
}

func (b *incrementer) key(i int) []byte { return fmt.Appendf(nil, "counters/%s/%d", b.mode, i) }

func (b *incrementer) reset(ctx context.Context) error {
	if b.raw != nil {
		for i := range counterCount {
			if err := b.raw.Put(ctx, b.key(i), []byte("0")); err != nil {
				return err
			}
		}
		return nil
	}
	txn, err := b.txn.Begin()
	if err != nil {
		return err
	}
	for i := range counterCount {
		if err := txn.Set(b.key(i), []byte("0")); err != nil {
			return err
		}
	}
	return txn.Commit(ctx)
}

// sum reads all counters in one snapshot.
func (b *incrementer) sum(ctx context.Context) (int64, error) {
	var sum int64
	read := func(key []byte) ([]byte, error) { return b.raw.Get(ctx, key) }
	if b.txn != nil {
		txn, err := b.txn.Begin()
		if err != nil {
			return 0, err
		}
		defer txn.Rollback()
		read = func(key []byte) ([]byte, error) { return b.rev.Get(ctx, txn, key) }
	}
	for i := range counterCount {
		stored, err := read(b.key(i))
		if err != nil {
			return 0, err
		}
		count, err := strconv.ParseInt(string(stored), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("counter %d: %w", i, err)
		}
		sum += count
	}
	return sum, nil
}

func (b *incrementer) incrementUntil(end time.Time, seed int64) (outcome, error) {
	ctx := context.Background()
	var total outcome
	var mutex sync.Mutex
	var group sync.WaitGroup
	failures := make(chan error, callersPerWorker)
	for caller := range callersPerWorker {
		rng := rand.New(rand.NewSource(seed*1000 + int64(caller)))
		group.Go(func() {
			var counts outcome
			// On a busy machine a caller can lose every race until the others stop.
			shouldContinue := func() bool {
				now := time.Now()
				return now.Before(end) || (counts.acknowledged == 0 && now.Before(end.Add(gracePeriod)))
			}
			for shouldContinue() {
				increment := b.incrementTwo
				if b.raw != nil {
					increment = b.incrementOne
				}
				if err := increment(ctx, rng, &counts); err != nil {
					failures <- err
					return
				}
			}
			mutex.Lock()
			defer mutex.Unlock()
			total.acknowledged += counts.acknowledged
			total.undetermined += counts.undetermined
			total.conflicts += counts.conflicts
		})
	}
	group.Wait()
	close(failures)
	return total, <-failures
}

// incrementTwo increments two different counters in one transaction. The caller retries on a conflict.
func (b *incrementer) incrementTwo(ctx context.Context, rng *rand.Rand, counts *outcome) error {
	txn, err := b.txn.Begin()
	if err != nil {
		return err
	}
	txn.SetEnableAsyncCommit(b.mode == "async-commit")
	txn.SetEnable1PC(b.mode == "one-phase")
	first := rng.Intn(counterCount)
	second := (first + 1 + rng.Intn(counterCount-1)) % counterCount
	for _, i := range []int{first, second} {
		stored, err := b.rev.Get(ctx, txn, b.key(i))
		if err != nil {
			return err
		}
		count, err := strconv.ParseInt(string(stored), 10, 64)
		if err != nil {
			return err
		}
		if err := txn.Set(b.key(i), strconv.AppendInt(nil, count+1, 10)); err != nil {
			return err
		}
	}
	switch err := txn.Commit(ctx); {
	case err == nil:
		counts.acknowledged += 2
	case tikverr.IsErrorUndetermined(err):
		counts.undetermined += 2
	default:
		// The client reports that the transaction failed, so it must not have been applied.
		counts.conflicts++
	}
	return nil
}

// incrementOne increments one counter by compare-and-swap, once. A swap that failed in transit may have happened.
func (b *incrementer) incrementOne(ctx context.Context, rng *rand.Rand, counts *outcome) error {
	key := b.key(rng.Intn(counterCount))
	stored, err := b.raw.Get(ctx, key)
	if err != nil {
		return err
	}
	count, err := strconv.ParseInt(string(stored), 10, 64)
	if err != nil {
		return err
	}
	_, swapped, err := b.raw.CompareAndSwap(ctx, key, stored, strconv.AppendInt(nil, count+1, 10))
	switch {
	case err != nil:
		counts.undetermined++
	case swapped:
		counts.acknowledged++
	default:
		counts.conflicts++
	}
	return nil
}
