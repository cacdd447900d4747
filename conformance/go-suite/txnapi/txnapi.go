// Package txnapi checks optimistic transactions as an application sees them through txnkv.
package txnapi

import (
	"context"
	"fmt"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/revision"
)

// Run drives transactions against the cluster whose PD is at pd.
func Run(pd string, api revision.API, rev revision.Revision) int {
	var runner check.Runner
	client, err := rev.ConnectTxn(pd, api)
	runner.Run("connect", func(context.Context) error { return err })
	if err != nil {
		return runner.ExitCode()
	}
	defer client.Close()
	s := suite{client: client, rev: rev}
	runner.Run("timestamps-grow", s.timestampsGrow)
	runner.Run("set-get", s.setGet)
	runner.Run("missing-key", s.missingKey)
	runner.Run("read-own-writes", s.readOwnWrites)
	runner.Run("batch-get", s.batchGet)
	runner.Run("delete", s.delete)
	runner.Run("rollback", s.rollback)
	runner.Run("value-sizes", s.valueSizes)
	runner.Run("binary-keys", s.binaryKeys)
	runner.Run("commit-modes", s.commitModes)
	runner.Run("snapshot-at-old-timestamp", s.oldSnapshot)
	runner.Run("write-conflict-and-retry", s.writeConflict)
	runner.Run("insert-if-absent", s.insertIfAbsent)
	runner.Run("scan", s.scan)
	runner.Run("scan-merges-own-writes", s.scanOwnWrites)
	runner.Run("scan-key-only", s.scanKeyOnly)
	runner.Run("reverse-scan", s.reverseScan)
	runner.Run("large-transaction", s.largeTransaction)
	runner.Run("reader-below-lock", s.readerBelowLock)
	runner.Run("reader-passes-living-lock", s.readerBypassesLiveLock)
	runner.Run("dead-before-commit-is-rolled-back", s.deadBeforeCommit)
	runner.Run("dead-after-primary-is-committed", s.deadAfterPrimary)
	runner.Run("dead-async-commit-is-committed", s.deadAsyncCommit)
	runner.Run("dead-half-way-in-async-commit-is-rolled-back", s.deadHalfWayInAsyncCommit)
	runner.Run("one-phase-commit", s.onePhase)
	runner.Run("dead-with-many-locks-scan", s.deadWithManyLocks)
	runner.Run("heartbeat-keeps-a-lock-alive", s.heartbeat)
	return runner.ExitCode()
}

type suite struct {
	client *txnkv.Client
	rev    revision.Revision
}

// key returns the i-th key of a check. Each check uses its own key prefix.
func key(keyPrefix string, i int) []byte { return fmt.Appendf(nil, "txn/%s/%06d", keyPrefix, i) }

// rangeEnd returns the exclusive end of a check's key range.
func rangeEnd(keyPrefix string) []byte { return fmt.Appendf(nil, "txn/%s0", keyPrefix) }

func value(i int) []byte { return fmt.Appendf(nil, "value of %d", i) }

// write commits what body does in one transaction.
func (s suite) write(ctx context.Context, body func(txn *transaction.KVTxn) error) error {
	txn, err := s.client.Begin()
	if err != nil {
		return err
	}
	if err := body(txn); err != nil {
		return check.First(err, txn.Rollback())
	}
	return txn.Commit(ctx)
}

func (s suite) set(ctx context.Context, key, value []byte) error {
	return s.write(ctx, func(txn *transaction.KVTxn) error { return txn.Set(key, value) })
}

// fill commits count keys in one transaction and returns them with their values, in order.
func (s suite) fill(ctx context.Context, keyPrefix string, count int) (keys, values [][]byte, err error) {
	for i := range count {
		keys = append(keys, key(keyPrefix, i))
		values = append(values, value(i))
	}
	return keys, values, s.write(ctx, func(txn *transaction.KVTxn) error {
		for i := range keys {
			if err := txn.Set(keys[i], values[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

// expectValue checks the value of a key in a new transaction.
func (s suite) expectValue(ctx context.Context, key, want []byte) error {
	txn, err := s.client.Begin()
	if err != nil {
		return err
	}
	got, err := s.rev.Get(ctx, txn, key)
	if err != nil {
		return fmt.Errorf("get %q: %w", key, err)
	}
	return check.First(check.Bytes(fmt.Sprintf("get %q", key), want, got), txn.Rollback())
}

// expectAbsent checks in a new transaction that a key does not exist.
func (s suite) expectAbsent(ctx context.Context, key []byte) error {
	txn, err := s.client.Begin()
	if err != nil {
		return err
	}
	return check.First(s.expectAbsentIn(ctx, txn, key), txn.Rollback())
}

func (s suite) expectAbsentIn(ctx context.Context, txn *transaction.KVTxn, key []byte) error {
	got, err := s.rev.Get(ctx, txn, key)
	if err == nil {
		return fmt.Errorf("get %q: want nothing, got %d bytes", key, len(got))
	}
	if !tikverr.IsErrNotFound(err) {
		return fmt.Errorf("get %q: %w", key, err)
	}
	return nil
}
