package txnapi

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/locking"
)

// slack is the extra delay that is tolerated on a busy machine.
const slack = time.Second

func (s suite) noWait(ctx context.Context) error {
	name := key("no-wait", 1)
	holder, err := s.beginAndLock(ctx, name)
	if err != nil {
		return err
	}
	startedAt := time.Now()
	if err := s.expectLocked(ctx, name); err != nil {
		return err
	}
	if elapsed := time.Since(startedAt); elapsed > slack {
		return fmt.Errorf("a request that does not want to wait took %s", elapsed)
	}
	return check.First(holder.Rollback(), s.expectUnlocked(ctx, name))
}

func (s suite) waitTimeout(ctx context.Context) error {
	const wait = 500 * time.Millisecond
	name := key("timeout", 1)
	holder, err := s.beginAndLock(ctx, name)
	if err != nil {
		return err
	}
	waiter, err := locking.Begin(s.client)
	if err != nil {
		return err
	}
	startedAt := time.Now()
	_, err = locking.ForUpdate(ctx, s.client, waiter, wait.Milliseconds(), name)
	elapsed := time.Since(startedAt)
	if !errors.Is(err, tikverr.ErrLockWaitTimeout) {
		return fmt.Errorf("want a timeout, got %v", err)
	}
	if elapsed < wait || elapsed > wait+slack {
		return fmt.Errorf("a wait of %s took %s", wait, elapsed)
	}
	return check.First(waiter.Rollback(), holder.Set(name, value(1)), holder.Commit(ctx), s.expectValue(ctx, name, value(1)))
}

// wokenByCommit checks that a waiter acquires the lock soon after the holder commits, and sees the committed value.
func (s suite) wokenByCommit(ctx context.Context) error {
	name := key("woken", 1)
	// Less than the node's timeout of one second, after which the client would retry anyway.
	const heldFor, maxWakeUpDelay = 300 * time.Millisecond, 400 * time.Millisecond
	var fastest time.Duration
	for attempt := range 5 {
		holder, err := s.beginAndLock(ctx, name)
		if err != nil {
			return err
		}
		waiter, err := locking.Begin(s.client)
		if err != nil {
			return err
		}
		type outcome struct {
			values map[string][]byte
			err    error
			at     time.Time
		}
		woken := make(chan outcome, 1)
		go func() {
			values, err := locking.ForUpdate(ctx, s.client, waiter, kv.LockAlwaysWait, name)
			woken <- outcome{values, err, time.Now()}
		}()
		time.Sleep(heldFor)
		if err := check.First(holder.Set(name, value(attempt)), holder.Commit(ctx)); err != nil {
			return err
		}
		committed := time.Now()
		got := <-woken
		if err := check.First(got.err,
			check.Bytes("value", value(attempt), got.values[string(name)]), waiter.Rollback()); err != nil {
			return err
		}
		if elapsed := got.at.Sub(committed); attempt == 0 || elapsed < fastest {
			fastest = elapsed
		}
	}
	if fastest > maxWakeUpDelay {
		return fmt.Errorf("a waiter got its lock %s after the commit at the earliest", fastest)
	}
	return nil
}

// contendedCounter increments one key from many concurrent transactions. None may fail, and no update may be lost.
func (s suite) contendedCounter(ctx context.Context) error {
	const callers, each = 16, 20
	name := key("counter", 1)
	if err := s.set(ctx, name, []byte("0")); err != nil {
		return err
	}
	failures := make(chan error, callers)
	var group sync.WaitGroup
	for caller := range callers {
		group.Go(func() {
			for range each {
				if err := s.addOne(ctx, name, caller%3); err != nil {
					failures <- err
					return
				}
			}
		})
	}
	group.Wait()
	close(failures)
	return check.First(<-failures, s.expectValue(ctx, name, strconv.AppendInt(nil, callers*each, 10)))
}

func (s suite) addOne(ctx context.Context, name []byte, mode int) error {
	txn, err := locking.Begin(s.client)
	if err != nil {
		return err
	}
	txn.SetEnableAsyncCommit(mode == 1)
	txn.SetEnable1PC(mode == 2)
	values, err := locking.ForUpdate(ctx, s.client, txn, kv.LockAlwaysWait, name)
	if err != nil {
		return err
	}
	count, err := strconv.ParseInt(string(values[string(name)]), 10, 64)
	return check.First(err, txn.Set(name, strconv.AppendInt(nil, count+1, 10)), txn.Commit(ctx))
}

// deadlock creates a cycle of transactions that each wait for the next one's key. Exactly one must get a deadlock
// error, and the others must proceed.
func (s suite) deadlock(ctx context.Context) error {
	for round := range 6 {
		count := 2 + round%3
		if err := s.runCycle(ctx, key(fmt.Sprintf("ring-%d", round), 0), count); err != nil {
			return fmt.Errorf("%d transactions: %w", count, err)
		}
	}
	return nil
}

func (s suite) runCycle(ctx context.Context, prefix []byte, count int) error {
	nameOf := func(i int) []byte { return fmt.Appendf(nil, "%s/%d", prefix, i%count) }
	var txns []*transaction.KVTxn
	for i := range count {
		txn, err := s.beginAndLock(ctx, nameOf(i))
		if err != nil {
			return err
		}
		txns = append(txns, txn)
	}
	startedAt := time.Now()
	outcomes := make([]error, count)
	var group sync.WaitGroup
	for i, txn := range txns {
		group.Go(func() {
			_, err := locking.ForUpdate(ctx, s.client, txn, kv.LockAlwaysWait, nameOf(i+1))
			outcomes[i] = err
			if err != nil {
				// The victim rolls back.
				outcomes[i] = errors.Join(err, txn.Rollback())
				return
			}
			outcomes[i] = check.First(txn.Set(nameOf(i+1), value(i)), txn.Commit(ctx))
		})
	}
	group.Wait()
	victims := 0
	for i, err := range outcomes {
		if err == nil {
			if err := s.expectValue(ctx, nameOf(i+1), value(i)); err != nil {
				return err
			}
			continue
		}
		var deadlock *tikverr.ErrDeadlock
		if !errors.As(err, &deadlock) {
			return fmt.Errorf("transaction %d: %w", i, err)
		}
		victims++
		if err := check.Equal("length of the chain", count, len(deadlock.WaitChain)); err != nil {
			return err
		}
	}
	if elapsed := time.Since(startedAt); elapsed > 2*slack {
		return fmt.Errorf("the deadlock lasted %s", elapsed)
	}
	return check.Equal("victims", 1, victims)
}
