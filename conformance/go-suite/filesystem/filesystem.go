// Package filesystem sends the kinds of requests with which a file system such as JuiceFS strains a store: pages that are
// as large as a region, and one-phase commits on a key that everybody reads.
package filesystem

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand"
	"strconv"
	"time"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/txnkv"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/revision"
)

const (
	callerCount = 8
	// pageSize is what JuiceFS asks for, and the most that client-go's raw scan allows.
	pageSize = 10240
)

// records are count keys whose values are windows of one random buffer, so they do not compress.
type records struct {
	count, valueBytes int
	data              []byte
}

func (r records) key(index int) []byte { return []byte(fmt.Sprintf("k%08d", index)) }
func (r records) value(index int) []byte {
	return r.data[index*r.valueBytes : (index+1)*r.valueBytes]
}

func (r records) verify(keys, values [][]byte) error {
	if len(keys) != r.count {
		return fmt.Errorf("got %d of %d pairs", len(keys), r.count)
	}
	for index := range keys {
		if err := check.First(check.Bytes("key", r.key(index), keys[index]), check.Bytes("value", r.value(index), values[index])); err != nil {
			return err
		}
	}
	return nil
}

// RunScans writes count values, and reads them all in one page from eight callers at once.
func RunScans(pd, mode string, count, valueBytes int, api revision.API, rev revision.Revision) int {
	all := records{count, valueBytes, make([]byte, count*valueBytes)}
	rand.New(rand.NewSource(1)).Read(all.data)
	runner := &check.Runner{}
	runner.RunFor("concurrent-scans", 8*time.Minute, func(ctx context.Context) error {
		if mode == "raw" {
			return scanRaw(ctx, pd, all, api, rev)
		}
		return scanTxn(ctx, pd, all, api, rev)
	})
	return runner.ExitCode()
}

func scanRaw(ctx context.Context, pd string, all records, api revision.API, rev revision.Revision) error {
	client, err := rev.ConnectRaw(ctx, pd, api)
	for index := 0; index < all.count && err == nil; index++ {
		err = client.Put(ctx, all.key(index), all.value(index))
	}
	if err != nil {
		return err
	}
	return concurrently(func() error {
		keys, values, err := client.Scan(ctx, []byte("k"), []byte("l"), pageSize)
		return check.First(err, all.verify(keys, values))
	})
}

func scanTxn(ctx context.Context, pd string, all records, api revision.API, rev revision.Revision) error {
	client, err := rev.ConnectTxn(pd, api)
	if err != nil {
		return err
	}
	for index := 0; index < all.count; {
		txn, err := client.Begin()
		for size := 0; err == nil && size < 1<<20 && index < all.count; size, index = size+all.valueBytes, index+1 {
			err = txn.Set(all.key(index), all.value(index))
		}
		if err == nil {
			err = txn.Commit(ctx)
		}
		if err != nil {
			return err
		}
	}
	return concurrently(func() error {
		txn, err := client.Begin()
		if err != nil {
			return err
		}
		txn.GetSnapshot().SetScanBatchSize(all.count + pageSize)
		var keys, values [][]byte
		pairs, err := txn.Iter([]byte("k"), []byte("l"))
		for ; err == nil && pairs.Valid(); err = pairs.Next() {
			keys, values = append(keys, pairs.Key()), append(values, pairs.Value())
		}
		return check.First(err, all.verify(keys, values))
	})
}

// RunContention increments one key with count one-phase commits per caller, each after a read of its latest version.
func RunContention(pd string, count int, api revision.API, rev revision.Revision) int {
	runner := &check.Runner{}
	runner.RunFor("contended-commits", 8*time.Minute, func(ctx context.Context) error {
		client, err := rev.ConnectTxn(pd, api)
		if err != nil {
			return err
		}
		latest := func() (int, error) { return parse(rev.SnapshotGet(ctx, client.GetSnapshot(math.MaxUint64), directory)) }
		err = concurrently(func() error {
			for done := 0; done < count; {
				if _, err := latest(); err != nil {
					return err
				}
				if err := increment(ctx, client, rev); err == nil {
					done++
				} else if !tikverr.IsErrWriteConflict(err) {
					return err
				}
			}
			return nil
		})
		total, readErr := latest()
		return check.First(err, readErr, check.Equal("the counter", callerCount*count, total))
	})
	return runner.ExitCode()
}

var directory = []byte("directory")

func increment(ctx context.Context, client *txnkv.Client, rev revision.Revision) error {
	txn, err := client.Begin()
	if err != nil {
		return err
	}
	txn.SetEnable1PC(true)
	txn.SetEnableAsyncCommit(true)
	value, err := parse(rev.Get(ctx, txn, directory))
	if err != nil {
		return err
	}
	return check.First(txn.Set(directory, []byte(strconv.Itoa(value+1))), txn.Commit(ctx))
}

func parse(value []byte, err error) (int, error) {
	if tikverr.IsErrNotFound(err) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(string(value))
}

func concurrently(work func() error) (err error) {
	results := make(chan error)
	for range callerCount {
		go func() { results <- work() }()
	}
	for range callerCount {
		err = errors.Join(err, <-results)
	}
	return err
}
