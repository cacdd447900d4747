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
	var runner check.Runner
	client, err := txnkv.NewClient([]string{pd})
	runner.Run("connect", func(context.Context) error { return err })
	if err != nil {
		return runner.ExitCode()
	}
	defer client.Close()
	s := suite{client: client, rev: rev}
	pdClient := leaders.PDClient(pd)
	runner.Run("locks-move-with-the-leader", func(ctx context.Context) error { return s.movedLocks(ctx, pdClient) })
	runner.Run("locks-lost-with-the-leader", func(ctx context.Context) error { return s.lostLocks(ctx, pdClient) })
	return runner.ExitCode()
}

// movedLocks checks that locks still block other transactions after a leader transfer, and that their owner can commit.
func (s suite) movedLocks(ctx context.Context, pdClient leaders.PDClient) error {
	keys, _, err := s.fill(ctx, "moved", 3)
	if err != nil {
		return err
	}
	txn, err := s.beginAndLock(ctx, keys...)
	if err != nil {
		return err
	}
	for round := range 3 {
		if err := pdClient.Transfer(ctx); err != nil {
			return err
		}
		if err := s.expectLocked(ctx, keys[1]); err != nil {
			return fmt.Errorf("after transfer %d: %w", round+1, err)
		}
	}
	return check.First(
		txn.Set(keys[1], value(100)),
		txn.Commit(ctx),
		s.expectValue(ctx, keys[1], value(100)),
		s.lockAndWrite(ctx, keys[2]))
}

// lostLocks checks the loss of in-memory locks when the leader is killed. Their owner can still commit, unless another
// transaction has written the key in the meantime.
func (s suite) lostLocks(ctx context.Context, pdClient leaders.PDClient) error {
	keys, _, err := s.fill(ctx, "lost", 4)
	if err != nil {
		return err
	}
	before, err := pdClient.Leader(ctx)
	if err != nil {
		return err
	}
	uncontended, err := s.beginAndLock(ctx, keys[:2]...)
	if err != nil {
		return err
	}
	conflicting, err := s.beginAndLock(ctx, keys[2:]...)
	if err != nil {
		return err
	}
	fmt.Println("note kill-leader")
	if err := pdClient.WaitForLeaderChange(ctx, before); err != nil {
		return err
	}
	if err := check.First(
		uncontended.Set(keys[0], value(100)),
		uncontended.Set(keys[1], value(101)),
		uncontended.Commit(ctx),
		s.expectValue(ctx, keys[0], value(100)),
		s.expectValue(ctx, keys[1], value(101)),
		// No lock blocks this transaction any more.
		s.lockAndWrite(ctx, keys[2])); err != nil {
		return err
	}
	return check.First(s.expectAborted(ctx, conflicting, keys[2:]), s.expectValue(ctx, keys[2], value(1000)), s.expectValue(ctx, keys[3], value(3)))
}

func (s suite) expectAborted(ctx context.Context, txn *transaction.KVTxn, keys [][]byte) error {
	for _, name := range keys {
		if err := txn.Set(name, value(200)); err != nil {
			return err
		}
	}
	if err := txn.Commit(ctx); err == nil {
		return errors.New("a transaction that had lost its lock overwrote another transaction's write")
	}
	return nil
}
