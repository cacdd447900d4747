// Package bank moves money between contended accounts with pessimistic transactions, while the leader of the accounts
// changes all the time. Nothing may be lost, and every snapshot must contain all the money.
package bank

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/leaders"
	"stratakv/conformance/go-suite/locking"
	"stratakv/conformance/go-suite/revision"
)

const (
	accountCount   = 64
	tellerCount    = 16
	openingBalance = 1000
	total          = accountCount * openingBalance
	// hotShare of the transfers take part of the money from one of the first hotCount accounts.
	hotShare = 0.5
	hotCount = 4
	// transferEvery is the time between two changes of the leader.
	transferEvery = time.Second
)

// account is what a key holds: the balance, and how many transfers have changed it.
type account struct{ balance, changes int64 }

func (a account) encode() []byte { return fmt.Appendf(nil, "%d %d", a.balance, a.changes) }

func decode(value []byte) (account, error) {
	var a account
	_, err := fmt.Fscan(bytes.NewReader(value), &a.balance, &a.changes)
	if err != nil {
		err = fmt.Errorf("an account holds %q: %w", value, err)
	}
	return a, err
}

type bank struct {
	client *txnkv.Client
	rev    revision.Revision

	moved        atomic.Int64
	undetermined atomic.Int64
	deadlocks    atomic.Int64
	aborted      atomic.Int64
	audits       atomic.Int64
	handovers    atomic.Int64
}

func key(i int) []byte { return fmt.Appendf(nil, "bank/%04d", i) }

// Run keeps the bank open for so many seconds.
func Run(pd string, seconds int, seed int64, rev revision.Revision) int {
	var list check.List
	client, err := txnkv.NewClient([]string{pd})
	list.Run("connect", func(context.Context) error { return err })
	if err != nil {
		return list.ExitCode()
	}
	defer client.Close()
	b := &bank{client: client, rev: rev}
	open := time.Duration(seconds) * time.Second
	list.RunFor("bank-while-leaders-change", open+check.Timeout, func(ctx context.Context) error {
		return b.run(ctx, leaders.Driver(pd), open, seed)
	})
	fmt.Printf("note bank: %d transfers, %d deadlocks, %d aborted, %d without a known outcome, %d audits, %d changes of the leader\n",
		b.moved.Load(), b.deadlocks.Load(), b.aborted.Load(), b.undetermined.Load(), b.audits.Load(), b.handovers.Load())
	return list.ExitCode()
}

func (b *bank) run(ctx context.Context, driver leaders.Driver, open time.Duration, seed int64) error {
	if err := b.openAccounts(ctx); err != nil {
		return err
	}
	// Stops all workers when time is up or one has failed.
	closing, closeBank := context.WithTimeout(ctx, open)
	defer closeBank()
	var group sync.WaitGroup
	failures := make(chan error, tellerCount+2)
	work := func(step func() error) {
		group.Go(func() {
			for closing.Err() == nil {
				if err := step(); err != nil {
					failures <- err
					closeBank()
				}
			}
		})
	}
	for teller := range tellerCount {
		rng := rand.New(rand.NewSource(seed*1000 + int64(teller)))
		work(func() error { return b.transfer(ctx, rng) })
	}
	work(func() error {
		_, err := b.audit(ctx)
		b.audits.Add(1)
		return err
	})
	work(func() error {
		select {
		case <-closing.Done():
			return nil
		case <-time.After(transferEvery):
		}
		b.handovers.Add(1)
		return driver.Transfer(ctx)
	})
	group.Wait()
	close(failures)
	if err := <-failures; err != nil {
		return err
	}
	changes, err := b.audit(ctx)
	if err != nil {
		return err
	}
	moved, most := b.moved.Load(), b.moved.Load()+b.undetermined.Load()
	if changes < 2*moved || changes > 2*most {
		return fmt.Errorf("accounts were changed %d times: want twice the number of transfers, %d to %d", changes, moved, most)
	}
	if moved == 0 {
		return errors.New("no money was moved")
	}
	return nil
}

func (b *bank) openAccounts(ctx context.Context) error {
	txn, err := b.client.Begin()
	if err != nil {
		return err
	}
	for i := range accountCount {
		if err := txn.Set(key(i), account{balance: openingBalance}.encode()); err != nil {
			return err
		}
	}
	return txn.Commit(ctx)
}

// transfer moves money once, or aborts on a conflict.
func (b *bank) transfer(ctx context.Context, rng *rand.Rand) error {
	from := rng.Intn(accountCount)
	if rng.Float64() < hotShare {
		from = rng.Intn(hotCount)
	}
	to := (from + 1 + rng.Intn(accountCount-1)) % accountCount
	if rng.Intn(2) == 0 {
		from, to = to, from
	}
	txn, err := locking.Begin(b.client)
	if err != nil {
		return err
	}
	mode := rng.Intn(3)
	txn.SetEnableAsyncCommit(mode == 1)
	txn.SetEnable1PC(mode == 2)
	amount := int64(rng.Intn(100))
	// Locked in the order of the transfer, not of the keys, so that deadlocks happen.
	for _, step := range []struct {
		key    []byte
		change int64
	}{{key(from), -amount}, {key(to), amount}} {
		if err := b.add(ctx, txn, step.key, step.change); err != nil {
			var deadlock *tikverr.ErrDeadlock
			if errors.As(err, &deadlock) {
				b.deadlocks.Add(1)
				return txn.Rollback()
			}
			return check.First(fmt.Errorf("%s: %w", step.key, err), txn.Rollback())
		}
	}
	switch err := txn.Commit(ctx); {
	case err == nil:
		b.moved.Add(1)
	case tikverr.IsErrorUndetermined(err):
		b.undetermined.Add(1)
	default:
		// A lock may get lost when the leader changes, and another transaction may then have been faster.
		b.aborted.Add(1)
		fmt.Printf("note bank: a commit failed: %.200v\n", err)
	}
	return nil
}

func (b *bank) add(ctx context.Context, txn *transaction.KVTxn, name []byte, change int64) error {
	values, err := locking.ForUpdate(ctx, b.client, txn, kv.LockAlwaysWait, name)
	if err != nil {
		return err
	}
	held, err := decode(values[string(name)])
	if err != nil {
		return err
	}
	return txn.Set(name, account{held.balance + change, held.changes + 1}.encode())
}

// audit counts the money at one timestamp, and returns how often accounts were changed until then.
func (b *bank) audit(ctx context.Context) (changes int64, err error) {
	txn, err := b.client.Begin()
	if err != nil {
		return 0, err
	}
	defer txn.Rollback()
	var keys [][]byte
	for i := range accountCount {
		keys = append(keys, key(i))
	}
	found, err := b.rev.BatchGet(ctx, txn, keys)
	if err != nil {
		return 0, fmt.Errorf("audit: %w", err)
	}
	var sum int64
	for _, name := range keys {
		held, err := decode(found[string(name)])
		if err != nil {
			return 0, err
		}
		sum += held.balance
		changes += held.changes
	}
	return changes, check.Equal(fmt.Sprintf("the money at %d", txn.StartTS()), total, sum)
}
