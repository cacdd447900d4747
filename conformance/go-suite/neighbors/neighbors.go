// Package neighbors runs three applications in one cluster of API V2 at the same time: a raw one, one with transactions,
// and one that writes as TiDB does. All use the same keys, and each must find its own values and nothing else.
package neighbors

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/txnkv"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/revision"
)

const (
	keyCount = 600
	// roundCount is how often each application writes all its keys.
	roundCount = 5
	// scanPage is below keyCount, so that scans are continued.
	scanPage = 250
)

// tidbArea begins the keys of TiDB's tables. They are the only keys that clients of V1 may use in a cluster of V2.
const tidbArea = "t"

// application is one of the neighbors.
type application interface {
	name() string
	write(ctx context.Context, keys, values [][]byte) error
	// everything returns all that the application can see, in order.
	everything(ctx context.Context) (keys, values [][]byte, err error)
	close()
}

// Run drives the applications against the cluster whose PD is at pd. Two of them use the keyspace of space.
func Run(pd string, space revision.API, rev revision.Revision) int {
	var list check.List
	var neighbors []application
	list.Run("connect", func(ctx context.Context) error {
		raw, err := rev.ConnectRaw(ctx, pd, space)
		if err != nil {
			return err
		}
		neighbors = append(neighbors, rawApplication{raw})
		txn, err := rev.ConnectTxn(pd, space)
		if err != nil {
			return err
		}
		neighbors = append(neighbors, txnApplication{title: "transactions", client: txn})
		tidb, err := rev.ConnectTxn(pd, revision.API{})
		if err != nil {
			return err
		}
		neighbors = append(neighbors, txnApplication{title: "tidb", area: tidbArea, client: tidb})
		return nil
	})
	if list.ExitCode() != 0 {
		return list.ExitCode()
	}
	list.Run("write-at-the-same-time", func(ctx context.Context) error {
		var group sync.WaitGroup
		failures := make([]error, len(neighbors))
		for i, neighbor := range neighbors {
			group.Go(func() { failures[i] = writeRounds(ctx, neighbor) })
		}
		group.Wait()
		return check.First(failures...)
	})
	for _, neighbor := range neighbors {
		list.Run(neighbor.name()+"-sees-its-own-keys", func(ctx context.Context) error {
			keys, values, err := neighbor.everything(ctx)
			wantKeys, wantValues := content(neighbor, roundCount-1)
			return check.First(err, check.All("keys", wantKeys, keys), check.All("values", wantValues, values))
		})
		neighbor.close()
	}
	return list.ExitCode()
}

func content(owner application, round int) (keys, values [][]byte) {
	for i := range keyCount {
		keys = append(keys, fmt.Appendf(nil, "neighbors/%06d", i))
		values = append(values, fmt.Appendf(nil, "%s, round %d, %d", owner.name(), round, i))
	}
	return keys, values
}

func writeRounds(ctx context.Context, neighbor application) error {
	for round := range roundCount {
		keys, values := content(neighbor, round)
		if err := neighbor.write(ctx, keys, values); err != nil {
			return fmt.Errorf("%s: %w", neighbor.name(), err)
		}
	}
	return nil
}

type rawApplication struct{ client *rawkv.Client }

func (a rawApplication) name() string { return "raw" }

func (a rawApplication) write(ctx context.Context, keys, values [][]byte) error {
	return a.client.BatchPut(ctx, keys, values)
}

func (a rawApplication) everything(ctx context.Context) (keys, values [][]byte, err error) {
	var start []byte
	for {
		pageKeys, pageValues, err := a.client.Scan(ctx, start, nil, scanPage)
		if err != nil {
			return nil, nil, err
		}
		keys, values = append(keys, pageKeys...), append(values, pageValues...)
		if len(pageKeys) < scanPage {
			return keys, values, nil
		}
		start = append(slices.Clone(pageKeys[len(pageKeys)-1]), 0)
	}
}

func (a rawApplication) close() { a.client.Close() }

type txnApplication struct {
	title string
	// area is in front of all keys of the application.
	area   string
	client *txnkv.Client
}

func (a txnApplication) name() string { return a.title }

func (a txnApplication) write(ctx context.Context, keys, values [][]byte) error {
	txn, err := a.client.Begin()
	if err != nil {
		return err
	}
	for i := range keys {
		if err := txn.Set(append([]byte(a.area), keys[i]...), values[i]); err != nil {
			return err
		}
	}
	return txn.Commit(ctx)
}

func (a txnApplication) everything(context.Context) (keys, values [][]byte, err error) {
	txn, err := a.client.Begin()
	if err != nil {
		return nil, nil, err
	}
	defer txn.Rollback()
	start, end := []byte(nil), []byte(nil)
	if a.area != "" {
		start, end = []byte(a.area), append([]byte(a.area), 0xff)
	}
	found, err := txn.Iter(start, end)
	if err != nil {
		return nil, nil, err
	}
	defer found.Close()
	for found.Valid() {
		keys = append(keys, slices.Clone(found.Key()[len(a.area):]))
		values = append(values, slices.Clone(found.Value()))
		if err := found.Next(); err != nil {
			return nil, nil, err
		}
	}
	return keys, values, nil
}

func (a txnApplication) close() { a.client.Close() }
