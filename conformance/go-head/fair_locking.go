package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/tikvrpc"
	"github.com/tikv/client-go/v2/tikvrpc/interceptor"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/locking"
)

// runFairLocking checks fair locking, which client-go calls aggressive locking.
func runFairLocking(runner *check.Runner, client *txnkv.Client) {
	s := fairSuite{client}
	runner.Run("fair-lock-returns-a-newer-version", s.lockWithConflict)
	runner.Run("fair-lock-only-if-exists", s.onlyIfExists)
	runner.Run("fair-lock-wait-timeout", s.waitTimeout)
	runner.Run("fair-lock-hot-key", s.hotKey)
}

type fairSuite struct{ client *txnkv.Client }

// set writes a key, or deletes it if value is empty, and returns the commit timestamp.
func (s fairSuite) set(ctx context.Context, key []byte, value string) (uint64, error) {
	txn, err := s.client.Begin()
	if err != nil {
		return 0, err
	}
	if err = txn.Delete(key); value != "" {
		err = txn.Set(key, []byte(value))
	}
	var info transaction.TxnInfo
	var decodeErr error
	txn.SetCommitCallback(func(text string, _ error) { decodeErr = json.Unmarshal([]byte(text), &info) })
	err = check.First(err, txn.Commit(ctx))
	return info.CommitTS, check.First(err, decodeErr)
}

// lock runs one statement with fair locking, as TiDB does: after a conflict it runs again with a newer timestamp.
func (s fairSuite) lock(
	ctx context.Context, txn *transaction.KVTxn, key []byte, wait int64, onlyIfExists bool,
) (value kv.ReturnedValue, conflictTS uint64, err error) {
	txn.StartAggressiveLocking()
	for forUpdateTS := txn.StartTS(); ; txn.RetryAggressiveLocking(ctx) {
		request := kv.NewLockCtx(forUpdateTS, wait, time.Now())
		request.InitReturnValues(1)
		request.LockOnlyIfExists = onlyIfExists
		err := txn.LockKeys(ctx, request, key)
		if err != nil && !tikverr.IsErrWriteConflict(err) {
			txn.CancelAggressiveLocking(ctx)
			return value, conflictTS, err
		}
		if err == nil && request.MaxLockedWithConflictTS == 0 {
			txn.DoneAggressiveLocking(ctx)
			return request.Values[string(key)], conflictTS, nil
		}
		conflictTS = request.MaxLockedWithConflictTS
		if forUpdateTS, err = s.client.GetTimestamp(ctx); err != nil {
			return value, conflictTS, err
		}
	}
}

func (s fairSuite) lockWithConflict(ctx context.Context) error {
	key := []byte("fair/conflict")
	txn, err := locking.Begin(s.client)
	if err != nil {
		return err
	}
	commitTS, err := s.set(ctx, key, "newer")
	if err != nil {
		return err
	}
	found, conflictTS, err := s.lock(ctx, txn, key, kv.LockNoWait, false)
	if err == nil && conflictTS != commitTS {
		err = fmt.Errorf("locked with a conflict at %d, want %d", conflictTS, commitTS)
	}
	return check.First(err, check.Bytes("value", []byte("newer"), found.Value), txn.Set(key, []byte("v")), txn.Commit(ctx))
}

func (s fairSuite) onlyIfExists(ctx context.Context) error {
	key := []byte("fair/deleted")
	for range 2 {
		txn, err := locking.Begin(s.client)
		if err != nil {
			return err
		}
		// In the second round, this write would wait if the first round had left a lock.
		if _, err := s.set(ctx, key, ""); err != nil {
			return err
		}
		found, conflictTS, err := s.lock(ctx, txn, key, kv.LockNoWait, true)
		if err != nil || found.Exists || conflictTS != 0 {
			return fmt.Errorf("want no value and no lock, got %+v, conflict at %d, %v", found, conflictTS, err)
		}
		defer txn.Rollback()
	}
	return nil
}

func (s fairSuite) waitTimeout(ctx context.Context) error {
	key := []byte("fair/timeout")
	for _, want := range []error{nil, tikverr.ErrLockWaitTimeout} {
		txn, err := locking.Begin(s.client)
		if err != nil {
			return err
		}
		defer txn.Rollback()
		if _, _, err := s.lock(ctx, txn, key, 200, false); !errors.Is(err, want) {
			return fmt.Errorf("want %v, got %v", want, err)
		}
	}
	return nil
}

// hotKey increments one key from many transactions. No update may be lost, and a release must not wake the whole queue.
func (s fairSuite) hotKey(ctx context.Context) error {
	const callers, each = 32, 5
	key := []byte("fair/hot")
	if _, err := s.set(ctx, key, "0"); err != nil {
		return err
	}
	var requests atomic.Int64
	counter := interceptor.NewRPCInterceptor("count", func(next interceptor.RPCInterceptorFunc) interceptor.RPCInterceptorFunc {
		return func(target string, request *tikvrpc.Request) (*tikvrpc.Response, error) {
			if request.Type == tikvrpc.CmdPessimisticLock {
				requests.Add(1)
			}
			return next(target, request)
		}
	})
	increment := func(mode int) (int, error) {
		txn, err := locking.Begin(s.client)
		if err != nil {
			return 0, err
		}
		txn.SetRPCInterceptor(counter)
		txn.SetEnableAsyncCommit(mode == 1)
		txn.SetEnable1PC(mode == 2)
		found, _, err := s.lock(ctx, txn, key, kv.LockAlwaysWait, false)
		if err != nil {
			return 0, err
		}
		count, err := strconv.Atoi(string(found.Value))
		return count, check.First(err, txn.Set(key, []byte(strconv.Itoa(count+1))), txn.Commit(ctx))
	}
	errs := make([]error, callers)
	var group sync.WaitGroup
	for caller := range callers {
		group.Go(func() {
			for round := 0; round < each && errs[caller] == nil; round++ {
				_, errs[caller] = increment(caller % 3)
			}
		})
	}
	group.Wait()
	count, err := increment(0)
	if sent := requests.Load(); err == nil && (count != callers*each || sent < callers*each || sent > 4*callers*each) {
		err = fmt.Errorf("%d increments took %d lock requests and left the value %d", callers*each, sent, count)
	}
	return check.First(append(errs, err)...)
}
