// Package locking takes pessimistic locks as an application does.
package locking

import (
	"context"
	"fmt"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
)

// Begin starts a pessimistic transaction.
func Begin(client *txnkv.Client) (*transaction.KVTxn, error) {
	txn, err := client.Begin()
	if err != nil {
		return nil, err
	}
	txn.SetPessimistic(true)
	return txn, nil
}

// ForUpdate locks keys and returns their newest values. A key that does not exist has no entry. After a write conflict
// it retries with a new timestamp, because client-go leaves that to the application.
//
// wait is kv.LockNoWait, kv.LockAlwaysWait, or a number of milliseconds.
func ForUpdate(
	ctx context.Context, client *txnkv.Client, txn *transaction.KVTxn, wait int64, keys ...[]byte,
) (map[string][]byte, error) {
	startedAt := time.Now()
	for {
		forUpdateTS, err := client.GetTimestamp(ctx)
		if err != nil {
			return nil, err
		}
		request := kv.NewLockCtx(forUpdateTS, wait, startedAt)
		request.InitReturnValues(len(keys))
		if err := txn.LockKeys(ctx, request, keys...); err != nil {
			if tikverr.IsErrWriteConflict(err) && ctx.Err() == nil {
				continue
			}
			return nil, err
		}
		values := make(map[string][]byte, len(keys))
		for _, key := range keys {
			resp, found := request.Values[string(key)]
			if !found {
				return nil, fmt.Errorf("no result for the locked key %q", key)
			}
			if resp.Exists {
				values[string(key)] = resp.Value
			}
		}
		return values, nil
	}
}
