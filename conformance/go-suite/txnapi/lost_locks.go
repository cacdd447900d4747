package txnapi

import (
	"context"
	"errors"
	"fmt"

	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/leaders"
	"stratakv/conformance/go-suite/revision"
)

// RunLeaderChange acquires pessimistic locks and checks what happens to them when the leader changes. The cluster
// needs three stores.
//
// The program prints "note kill-leader" when the caller is to kill the process that leads the first region.
func RunLeaderChange(pd string, rev revision.Revision) int {
	var list check.List
	client, err := txnkv.NewClient([]string{pd})
	list.Run("connect", func(context.Context) error { return err })
	if err != nil {
		return list.ExitCode()
	}
	defer client.Close()
	s := suite{client: client, rev: rev}
	driver := leaders.Driver(pd)
	list.Run("locks-move-with-the-leader", func(ctx context.Context) error { return s.movedLocks(ctx, driver) })
	list.Run("locks-lost-with-the-leader", func(ctx context.Context) error { return s.lostLocks(ctx, driver) })
	return list.ExitCode()
}

// movedLocks: after a transfer the locks still keep others out, and their transaction commits.
func (s suite) movedLocks(ctx context.Context, driver leaders.Driver) error {
	keys, _, err := s.fill(ctx, "moved", 3)
	if err != nil {
		return err
	}
	txn, err := s.locked(ctx, keys...)
	if err != nil {
		return err
	}
	for round := range 3 {
		if err := driver.Transfer(ctx); err != nil {
			return err
		}
		if err := s.isLocked(ctx, keys[1]); err != nil {
			return fmt.Errorf("after transfer %d: %w", round+1, err)
		}
	}
	return check.First(
		txn.Set(keys[1], value(100)),
		txn.Commit(ctx),
		s.readsAs(ctx, keys[1], value(100)),
		s.increments(ctx, keys[2]))
}

// lostLocks: in-memory locks are gone with their leader. A transaction may still commit, unless another one was faster.
func (s suite) lostLocks(ctx context.Context, driver leaders.Driver) error {
	keys, _, err := s.fill(ctx, "lost", 4)
	if err != nil {
		return err
	}
	before, err := driver.Leader(ctx)
	if err != nil {
		return err
	}
	undisturbed, err := s.locked(ctx, keys[:2]...)
	if err != nil {
		return err
	}
	overtaken, err := s.locked(ctx, keys[2:]...)
	if err != nil {
		return err
	}
	fmt.Println("note kill-leader")
	if err := driver.WaitForAnother(ctx, before); err != nil {
		return err
	}
	if err := check.First(
		undisturbed.Set(keys[0], value(100)),
		undisturbed.Set(keys[1], value(101)),
		undisturbed.Commit(ctx),
		s.readsAs(ctx, keys[0], value(100)),
		s.readsAs(ctx, keys[1], value(101)),
		// No lock blocks this transaction any more.
		s.increments(ctx, keys[2])); err != nil {
		return err
	}
	return check.First(s.isAborted(ctx, overtaken, keys[2:]), s.readsAs(ctx, keys[2], value(1000)), s.readsAs(ctx, keys[3], value(3)))
}

func (s suite) isAborted(ctx context.Context, txn *transaction.KVTxn, keys [][]byte) error {
	for _, name := range keys {
		if err := txn.Set(name, value(200)); err != nil {
			return err
		}
	}
	if err := txn.Commit(ctx); err == nil {
		return errors.New("a transaction that had lost its lock wrote over another one")
	}
	return nil
}
