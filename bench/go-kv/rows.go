package main

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"math/rand/v2"

	tikverr "github.com/tikv/client-go/v2/error"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// The operations in this file work on transactional rows at random keys. The value of a row follows from its key, so
// every read can be verified.

const rowsPerTxn = 250
const maxTxnRetries = 10

// Rows is a server with snapshot reads and multi-row transactions.
type Rows interface {
	// WriteRows puts the values in one transaction, or deletes the keys if values is nil.
	WriteRows(ctx context.Context, keys, values [][]byte) error
	GetRow(ctx context.Context, key []byte) ([]byte, error)
	// ScanRows visits at most limit rows from start on, in key order.
	ScanRows(ctx context.Context, start []byte, limit int, visit func(key, value []byte) error) error
}

func rowKey(index int) []byte {
	hash := md5.Sum(fmt.Append(nil, index))
	return fmt.Appendf(nil, "row/%x", hash[:10])
}

// rowValue returns incompressible bytes.
func rowValue(key []byte, size int) []byte {
	var seed [32]byte
	copy(seed[:], key)
	value := make([]byte, size)
	_, _ = rand.NewChaCha8(seed).Read(value)
	return value
}

// newRowOperation returns nil for an unknown operation. For a load, the index counts transactions and not rows.
func newRowOperation(o options, server Server) (run operation, loadCount int) {
	rows := server.(Rows)
	check := func(key, value []byte) error {
		if !bytes.Equal(value, rowValue(key, o.valueSize)) {
			return fmt.Errorf("%s has a wrong value", key)
		}
		return nil
	}
	switch o.operation {
	case "rows-load", "rows-delete":
		return func(ctx context.Context, batch int, _ []byte) (int, error) {
			var keys, values [][]byte
			for index := batch * rowsPerTxn; index < min(o.records, (batch+1)*rowsPerTxn); index++ {
				keys = append(keys, rowKey(index))
				if o.operation == "rows-load" {
					values = append(values, rowValue(rowKey(index), o.valueSize))
				}
			}
			// A transaction that outlives its locks on an overloaded machine is rolled back, and has to be repeated.
			for retries := 0; ; retries++ {
				err := rows.WriteRows(ctx, keys, values)
				var retryable *tikverr.ErrRetryable
				if retries == maxTxnRetries || !(errors.As(err, &retryable) || tikverr.IsErrWriteConflict(err)) {
					return retries, err
				}
			}
		}, (o.records + rowsPerTxn - 1) / rowsPerTxn
	case "rows-get":
		return func(ctx context.Context, index int, _ []byte) (int, error) {
			value, err := rows.GetRow(ctx, rowKey(index))
			if err == nil {
				err = check(rowKey(index), value)
			}
			return 0, err
		}, 0
	case "rows-scan":
		return func(ctx context.Context, index int, _ []byte) (int, error) {
			return 0, rows.ScanRows(ctx, rowKey(index), scanKeys, check)
		}, 0
	case "rows-update":
		return func(ctx context.Context, index int, _ []byte) (int, error) {
			return server.ReadModifyWrite(ctx, rowKey(index), rowValue(rowKey(index), o.valueSize))
		}, 0
	case "rows-verify":
		return func(ctx context.Context, _ int, _ []byte) (int, error) {
			count := 0
			err := rows.ScanRows(ctx, []byte("row/"), o.records+1, func(key, value []byte) error {
				count++
				return check(key, value)
			})
			if err == nil && count != o.records {
				err = fmt.Errorf("found %d rows, expected %d", count, o.records)
			}
			return 0, err
		}, 1
	}
	return nil, 0
}

func (s *strata) WriteRows(ctx context.Context, keys, values [][]byte) error {
	txn, err := s.txn.Begin()
	for at := 0; err == nil && at < len(keys); at++ {
		if values == nil {
			err = txn.Delete(keys[at])
		} else {
			err = txn.Set(keys[at], values[at])
		}
	}
	if err != nil {
		return err
	}
	return txn.Commit(ctx)
}

// readTimestamp is fetched once, so that a read is one request, as it is in etcd.
func (s *strata) readTimestamp(ctx context.Context) (uint64, error) {
	s.readOnce.Do(func() { s.readTS, s.readErr = s.txn.GetTimestamp(ctx) })
	return s.readTS, s.readErr
}

func (s *strata) GetRow(ctx context.Context, key []byte) ([]byte, error) {
	timestamp, err := s.readTimestamp(ctx)
	if err != nil {
		return nil, err
	}
	entry, err := s.txn.GetSnapshot(timestamp).Get(ctx, key)
	return entry.Value, err
}

func (s *strata) ScanRows(ctx context.Context, start []byte, limit int, visit func(key, value []byte) error) error {
	timestamp, err := s.readTimestamp(ctx)
	if err != nil {
		return err
	}
	snapshot := s.txn.GetSnapshot(timestamp)
	snapshot.SetScanBatchSize(min(limit, 1024))
	iterator, err := snapshot.Iter(start, nil)
	for count := 1; err == nil && iterator.Valid(); count++ {
		if err = visit(iterator.Key(), iterator.Value()); err != nil || count == limit {
			break
		}
		err = iterator.Next()
	}
	return err
}

func (e *etcd) WriteRows(ctx context.Context, keys, values [][]byte) error {
	writes := make([]clientv3.Op, len(keys))
	for at, key := range keys {
		if values == nil {
			writes[at] = clientv3.OpDelete(string(key))
		} else {
			writes[at] = clientv3.OpPut(string(key), string(values[at]))
		}
	}
	_, err := e.client.Txn(ctx).Then(writes...).Commit()
	return err
}

func (e *etcd) GetRow(ctx context.Context, key []byte) ([]byte, error) {
	return e.Get(ctx, key)
}

func (e *etcd) ScanRows(ctx context.Context, start []byte, limit int, visit func(key, value []byte) error) error {
	resp, err := e.client.Get(ctx, string(start), clientv3.WithFromKey(), clientv3.WithLimit(int64(limit)))
	for at := 0; err == nil && at < len(resp.Kvs); at++ {
		err = visit(resp.Kvs[at].Key, resp.Kvs[at].Value)
	}
	return err
}
