// Package bank transfers money between contended accounts with pessimistic transactions, while the region leader is
// transferred repeatedly. No update may be lost, and the total balance must be the same in every snapshot.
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
	workerCount    = 16
	openingBalance = 1000
	total          = accountCount * openingBalance
	// hotFraction of the transfers involve one of the first hotCount accounts.
	hotFraction = 0.5
	hotCount    = 4
	// leaderTransferInterval is the time between two leader transfers.
	leaderTransferInterval = time.Second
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

	moved           atomic.Int64
	undetermined    atomic.Int64
	deadlocks       atomic.Int64
	aborted         atomic.Int64
	audits          atomic.Int64
	leaderTransfers atomic.Int64
}

func key(i int) []byte { return fmt.Appendf(nil, "bank/%04d", i) }

// Run runs the workload for the given number of seconds.
func Run(pd string, seconds int, seed int64, rev revision.Revision) int {
	var runner check.Runner
	client, err := txnkv.NewClient([]string{pd})
	runner.Run("connect", func(context.Context) error { return err })
	if err != nil {
		return runner.ExitCode()
	}
	defer client.Close()
	b := &bank{client: client, rev: rev}
	duration := time.Duration(seconds) * time.Second
	runner.RunFor("bank-while-leaders-change", duration+check.Timeout, func(ctx context.Context) error {
		return b.run(ctx, leaders.PDClient(pd), duration, seed)
	})
	fmt.Printf("note bank: %d transfers, %d deadlocks, %d aborted, %d without a known outcome, %d audits, %d leader transfers\n",
		b.moved.Load(), b.deadlocks.Load(), b.aborted.Load(), b.undetermined.Load(), b.audits.Load(), b.leaderTransfers.Load())
	return runner.ExitCode()
}

func (b *bank) run(ctx context.Context, pdClient leaders.PDClient, duration time.Duration, seed int64) error {
	if err := b.createAccounts(ctx); err != nil {
		return err
	}
	// Stops all workers when time is up or one has failed.
	running, stop := context.WithTimeout(ctx, duration)
	defer stop()
	var group sync.WaitGroup
	failures := make(chan error, workerCount+2)
	work := func(step func() error) {
		group.Go(func() {
			for running.Err() == nil {
				if err := step(); err != nil {
					failures <- err
					stop()
				}
			}
		})
	}
	for workerIndex := range workerCount {
		rng := rand.New(rand.NewSource(seed*1000 + int64(workerIndex)))
		work(func() error { return b.transfer(ctx, rng) })
	}
	work(func() error {
		_, err := b.audit(ctx)
		b.audits.Add(1)
		return err
	})
	work(func() error {
		select {
		case <-running.Done():
			return nil
		case <-time.After(leaderTransferInterval):
		}
		b.leaderTransfers.Add(1)
		return pdClient.Transfer(ctx)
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
	moved, maxMoved := b.moved.Load(), b.moved.Load()+b.undetermined.Load()
	if changes < 2*moved || changes > 2*maxMoved {
		return fmt.Errorf("accounts were changed %d times: want twice the number of transfers, %d to %d", changes, moved, maxMoved)
	}
	if moved == 0 {
		return errors.New("no money was moved")
	}
	return nil
}

func (b *bank) createAccounts(ctx context.Context) error {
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
	if rng.Float64() < hotFraction {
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
	// Locked in the order of the transfer, not of the keys, to provoke deadlocks.
	for _, step := range []struct {
		key    []byte
		change int64
	}{{key(from), -amount}, {key(to), amount}} {
		if err := b.add(ctx, txn, step.key, step.change); err != nil {
			if _, ok := errors.AsType[*tikverr.ErrDeadlock](err); ok {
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
		// An in-memory lock may be lost in a leader change, and another transaction may then write the key first.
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
	stored, err := decode(values[string(name)])
	if err != nil {
		return err
	}
	return txn.Set(name, account{stored.balance + change, stored.changes + 1}.encode())
}

// audit checks the total balance in one snapshot, and returns the total number of account updates.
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
		stored, err := decode(found[string(name)])
		if err != nil {
			return 0, err
		}
		sum += stored.balance
		changes += stored.changes
	}
	return changes, check.Equal(fmt.Sprintf("total balance at %d", txn.StartTS()), total, sum)
}
