package txnapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/tikvrpc"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/locking"
	"stratakv/conformance/go-suite/revision"
)

// RunPessimistic drives pessimistic transactions against the cluster whose PD is at pd.
func RunPessimistic(pd string, api revision.API, rev revision.Revision) int {
	var runner check.Runner
	client, err := rev.ConnectTxn(pd, api)
	runner.Run("connect", func(context.Context) error { return err })
	if err != nil {
		return runner.ExitCode()
	}
	defer client.Close()
	s := suite{client: client, rev: rev}
	runner.Run("locked-values", s.lockedValues)
	runner.Run("locked-existence", s.lockedExistence)
	runner.Run("insert-of-an-existing-key-fails-at-the-lock", s.lockedInsert)
	runner.Run("readers-pass-a-lock", s.readersPassPessimisticLock)
	runner.Run("pessimistic-commit-modes", s.pessimisticCommitModes)
	runner.Run("rollback-frees-the-keys", s.pessimisticRollback)
	runner.Run("no-wait", s.noWait)
	runner.Run("wait-timeout", s.waitTimeout)
	runner.Run("woken-when-the-lock-is-free", s.wokenByCommit)
	runner.Run("no-lost-update-on-one-key", s.contendedCounter)
	runner.Run("deadlock-has-one-victim", s.deadlock)
	runner.Run("dead-before-prewrite-leaves-nothing", s.deadWithPessimisticLocks)
	runner.Run("dead-pessimistic-async-commit-is-committed", s.deadPessimisticAsyncCommit)
	runner.Run("one-phase-commit-removes-the-locks", s.pessimisticOnePhase)
	runner.Run("heartbeat-keeps-a-pessimistic-lock-alive", s.pessimisticHeartbeat)
	if rev.RunFairLocking != nil {
		rev.RunFairLocking(&runner, client)
	}
	return runner.ExitCode()
}

// beginAndLock begins a pessimistic transaction and locks keys.
func (s suite) beginAndLock(ctx context.Context, keys ...[]byte) (*transaction.KVTxn, error) {
	txn, err := locking.Begin(s.client)
	if err != nil {
		return nil, err
	}
	if _, err := locking.ForUpdate(ctx, s.client, txn, kv.LockAlwaysWait, keys...); err != nil {
		return nil, check.First(err, txn.Rollback())
	}
	return txn, nil
}

// expectUnlocked locks the keys without waiting, and then releases them.
func (s suite) expectUnlocked(ctx context.Context, keys ...[]byte) error {
	txn, err := locking.Begin(s.client)
	if err != nil {
		return err
	}
	_, err = locking.ForUpdate(ctx, s.client, txn, kv.LockNoWait, keys...)
	return check.First(err, txn.Rollback())
}

// expectLocked checks that another transaction holds the key's lock.
func (s suite) expectLocked(ctx context.Context, name []byte) error {
	if err := s.expectUnlocked(ctx, name); !errors.Is(err, tikverr.ErrLockAcquireFailAndNoWaitSet) {
		return fmt.Errorf("a request for the locked key %q: want a rejection, got %v", name, err)
	}
	return nil
}

func (s suite) lockedValues(ctx context.Context) error {
	keys, values, err := s.fill(ctx, "locked-values", 3)
	if err != nil {
		return err
	}
	txn, err := locking.Begin(s.client)
	if err != nil {
		return err
	}
	// Committed after the transaction began: its snapshot has the old value, the lock returns the new one.
	if err := s.set(ctx, keys[1], value(100)); err != nil {
		return err
	}
	missing := key("locked-values", 9)
	got, err := locking.ForUpdate(ctx, s.client, txn, kv.LockAlwaysWait, append(keys, missing)...)
	if err != nil {
		return err
	}
	old, err := s.rev.Get(ctx, txn, keys[1])
	return check.First(err,
		check.Equal("existing keys", 3, len(got)),
		check.Bytes("first", values[0], got[string(keys[0])]),
		check.Bytes("changed", value(100), got[string(keys[1])]),
		check.Bytes("changed, in the snapshot", values[1], old),
		check.Bytes("third", values[2], got[string(keys[2])]),
		txn.Set(keys[1], value(101)),
		txn.Commit(ctx),
		s.expectValue(ctx, keys[1], value(101)),
		// Locked, but not written.
		s.expectValue(ctx, keys[0], values[0]),
		s.expectAbsent(ctx, missing),
		s.expectUnlocked(ctx, append(keys, missing)...))
}

func (s suite) lockedExistence(ctx context.Context) error {
	keys, _, err := s.fill(ctx, "locked-existence", 1)
	if err != nil {
		return err
	}
	txn, err := locking.Begin(s.client)
	if err != nil {
		return err
	}
	forUpdateTS, err := s.client.GetTimestamp(ctx)
	if err != nil {
		return err
	}
	missing := key("locked-existence", 9)
	request := kv.NewLockCtx(forUpdateTS, kv.LockAlwaysWait, time.Now())
	request.InitCheckExistence(2)
	return check.First(
		txn.LockKeys(ctx, request, keys[0], missing),
		check.Equal("results", 2, len(request.Values)),
		check.Equal("an existing key", true, request.Values[string(keys[0])].Exists),
		check.Equal("a missing key", false, request.Values[string(missing)].Exists),
		txn.Rollback())
}

func (s suite) lockedInsert(ctx context.Context) error {
	keys, values, err := s.fill(ctx, "locked-insert", 1)
	if err != nil {
		return err
	}
	for _, step := range []struct {
		key    []byte
		exists bool
	}{{keys[0], true}, {key("locked-insert", 9), false}} {
		txn, err := locking.Begin(s.client)
		if err != nil {
			return err
		}
		if err := txn.GetMemBuffer().SetWithFlags(step.key, value(7), kv.SetPresumeKeyNotExists); err != nil {
			return err
		}
		_, err = locking.ForUpdate(ctx, s.client, txn, kv.LockAlwaysWait, step.key)
		if step.exists {
			if !tikverr.IsErrKeyExist(err) {
				return fmt.Errorf("want already-exists, got %v", err)
			}
			err = txn.Rollback()
		} else if err == nil {
			err = txn.Commit(ctx)
		}
		if err != nil {
			return err
		}
	}
	return check.First(s.expectValue(ctx, keys[0], values[0]), s.expectValue(ctx, key("locked-insert", 9), value(7)))
}

func (s suite) readersPassPessimisticLock(ctx context.Context) error {
	keys, values, err := s.fill(ctx, "readers", 2)
	if err != nil {
		return err
	}
	txn, err := s.beginAndLock(ctx, keys...)
	if err != nil {
		return err
	}
	startedAt := time.Now()
	if err := check.First(s.expectValue(ctx, keys[0], values[0]), s.expectValue(ctx, keys[1], values[1])); err != nil {
		return err
	}
	if elapsed := time.Since(startedAt); elapsed > time.Second {
		return fmt.Errorf("readers waited %s for a pessimistic lock", elapsed)
	}
	return txn.Rollback()
}

func (s suite) pessimisticCommitModes(ctx context.Context) error {
	for i, mode := range []struct {
		name               string
		asyncCommit, onePC bool
	}{{"two-phase", false, false}, {"async-commit", true, false}, {"one-phase", false, true}, {"both", true, true}} {
		names := [][]byte{key("pessimistic-modes", 2*i), key("pessimistic-modes", 2*i+1)}
		txn, err := s.beginAndLock(ctx, names...)
		if err != nil {
			return fmt.Errorf("%s: %w", mode.name, err)
		}
		txn.SetEnableAsyncCommit(mode.asyncCommit)
		txn.SetEnable1PC(mode.onePC)
		if err := check.First(
			txn.Set(names[0], value(i)),
			txn.Set(names[1], value(i)),
			txn.Commit(ctx),
			s.expectValue(ctx, names[0], value(i)),
			s.expectValue(ctx, names[1], value(i)),
			// The locks may not have been released yet by the commit phase, so this transaction waits for them.
			s.lockAndWrite(ctx, names[0])); err != nil {
			return fmt.Errorf("%s: %w", mode.name, err)
		}
	}
	return nil
}

// lockAndWrite locks a key, overwrites it and commits.
func (s suite) lockAndWrite(ctx context.Context, name []byte) error {
	txn, err := s.beginAndLock(ctx, name)
	if err != nil {
		return err
	}
	return check.First(txn.Set(name, value(1000)), txn.Commit(ctx), s.expectValue(ctx, name, value(1000)))
}

func (s suite) pessimisticRollback(ctx context.Context) error {
	keys, values, err := s.fill(ctx, "pessimistic-rollback", 3)
	if err != nil {
		return err
	}
	txn, err := s.beginAndLock(ctx, keys...)
	if err != nil {
		return err
	}
	return check.First(
		txn.Set(keys[0], value(9)),
		txn.Rollback(),
		s.expectUnlocked(ctx, keys...),
		s.expectValue(ctx, keys[0], values[0]))
}

func (s suite) deadWithPessimisticLocks(ctx context.Context) error {
	keys, values, err := s.fill(ctx, "dead-locks", 3)
	if err != nil {
		return err
	}
	txn, err := s.abandon(ctx, "dead-locks", 3)
	if err := check.First(err, txn.lock(ctx, shortTTL)); err != nil {
		return err
	}
	if err := s.expectLocked(ctx, keys[1]); err != nil {
		return err
	}
	time.Sleep(2 * shortTTL)
	return check.First(
		s.lockAndWrite(ctx, keys[1]),
		s.lockAndWrite(ctx, keys[0]),
		s.expectValue(ctx, keys[2], values[2]))
}

// deadPessimisticAsyncCommit simulates a client crash between prewrite and commit. All keys are prewritten, so the
// transaction is committed.
func (s suite) deadPessimisticAsyncCommit(ctx context.Context) error {
	txn, err := s.abandon(ctx, "pessimistic-async", 4)
	if err := check.First(err, txn.lock(ctx, shortTTL)); err != nil {
		return err
	}
	resp, err := txn.prewriteWith(ctx, shortTTL, func(request *kvrpcpb.PrewriteRequest) {
		txn.markPessimistic(request)
		request.UseAsyncCommit = true
		request.Secondaries = txn.keys[1:]
	})
	if err != nil {
		return err
	}
	if resp.MinCommitTs == 0 {
		return errors.New("the server rejected async commit")
	}
	time.Sleep(2 * shortTTL)
	for i, key := range slices.Backward(txn.keys) {
		if err := s.expectValue(ctx, key, txn.values[i]); err != nil {
			return err
		}
	}
	return s.expectUnlocked(ctx, txn.keys...)
}

func (s suite) pessimisticOnePhase(ctx context.Context) error {
	txn, err := s.abandon(ctx, "pessimistic-one-phase", 3)
	if err := check.First(err, txn.lock(ctx, longTTL)); err != nil {
		return err
	}
	resp, err := txn.prewriteWith(ctx, longTTL, func(request *kvrpcpb.PrewriteRequest) {
		txn.markPessimistic(request)
		request.TryOnePc = true
	})
	if err != nil {
		return err
	}
	if resp.OnePcCommitTs == 0 {
		return errors.New("the server rejected one-phase commit")
	}
	for i := range txn.keys {
		if err := s.expectValue(ctx, txn.keys[i], txn.values[i]); err != nil {
			return err
		}
	}
	return s.expectUnlocked(ctx, txn.keys...)
}

func (s suite) pessimisticHeartbeat(ctx context.Context) error {
	txn, err := s.abandon(ctx, "pessimistic-heartbeat", 2)
	if err := check.First(err, txn.lock(ctx, shortTTL)); err != nil {
		return err
	}
	ttl, err := txn.heartbeat(ctx, longTTL)
	if err := check.First(err, check.Equal("lifetime", longTTL, ttl)); err != nil {
		return err
	}
	time.Sleep(2 * shortTTL)
	for _, name := range txn.keys {
		if err := s.expectLocked(ctx, name); err != nil {
			return err
		}
	}
	_, err = txn.prewriteWith(ctx, longTTL, txn.markPessimistic)
	return check.First(err, txn.finish(ctx), s.expectValue(ctx, txn.keys[1], txn.values[1]))
}

// lock takes pessimistic locks on all keys of an abandoned transaction.
func (txn *abandoned) lock(ctx context.Context, ttl time.Duration) error {
	request := &kvrpcpb.PessimisticLockRequest{
		PrimaryLock:  txn.keys[0],
		StartVersion: txn.startTS,
		ForUpdateTs:  txn.startTS,
		LockTtl:      uint64(ttl.Milliseconds()),
		MinCommitTs:  txn.startTS + 1,
	}
	for _, name := range txn.keys {
		request.Mutations = append(request.Mutations, &kvrpcpb.Mutation{Op: kvrpcpb.Op_PessimisticLock, Key: name})
	}
	response, err := send[*kvrpcpb.PessimisticLockResponse](ctx, txn, tikvrpc.CmdPessimisticLock, request)
	if err == nil && len(response.Errors) > 0 {
		err = fmt.Errorf("pessimistic lock: %v", response.Errors)
	}
	return err
}

// markPessimistic marks all keys of a prewrite as pessimistically locked.
func (txn *abandoned) markPessimistic(request *kvrpcpb.PrewriteRequest) {
	request.ForUpdateTs = txn.startTS
	txn.s.rev.SetLocked(request)
}
