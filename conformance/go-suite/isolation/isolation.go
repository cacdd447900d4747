// Package isolation checks isolation by running three applications concurrently in one API V2 cluster: raw,
// transactional, and one that writes TiDB keys. All use the same keys, and each must see only its own values.
package isolation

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
	// scanPage is less than keyCount, so that scans need several pages.
	scanPage = 250
)

// tidbPrefix is the prefix of TiDB's table keys, the only keys that V1 clients may use in a V2 cluster.
const tidbPrefix = "t"

// application is one of the three applications.
type application interface {
	name() string
	write(ctx context.Context, keys, values [][]byte) error
	// scanAll returns all pairs that the application can see, in key order.
	scanAll(ctx context.Context) (keys, values [][]byte, err error)
	close()
}

// Run drives the applications against the cluster whose PD is at pd. Two of them use the keyspace of space.
func Run(pd string, space revision.API, rev revision.Revision) int {
	var runner check.Runner
	var applications []application
	runner.Run("connect", func(ctx context.Context) error {
		raw, err := rev.ConnectRaw(ctx, pd, space)
		if err != nil {
			return err
		}
		applications = append(applications, rawApplication{raw})
		txn, err := rev.ConnectTxn(pd, space)
		if err != nil {
			return err
		}
		applications = append(applications, txnApplication{title: "transactions", client: txn})
		tidb, err := rev.ConnectTxn(pd, revision.API{})
		if err != nil {
			return err
		}
		applications = append(applications, txnApplication{title: "tidb", keyPrefix: tidbPrefix, client: tidb})
		return nil
	})
	if runner.ExitCode() != 0 {
		return runner.ExitCode()
	}
	runner.Run("write-at-the-same-time", func(ctx context.Context) error {
		var group sync.WaitGroup
		failures := make([]error, len(applications))
		for i, app := range applications {
			group.Go(func() { failures[i] = writeRounds(ctx, app) })
		}
		group.Wait()
		return check.First(failures...)
	})
	for _, app := range applications {
		runner.Run(app.name()+"-sees-its-own-keys", func(ctx context.Context) error {
			keys, values, err := app.scanAll(ctx)
			wantKeys, wantValues := content(app, roundCount-1)
			return check.First(err, check.All("keys", wantKeys, keys), check.All("values", wantValues, values))
		})
		app.close()
	}
	return runner.ExitCode()
}

func content(owner application, round int) (keys, values [][]byte) {
	for i := range keyCount {
		keys = append(keys, fmt.Appendf(nil, "isolation/%06d", i))
		values = append(values, fmt.Appendf(nil, "%s, round %d, %d", owner.name(), round, i))
	}
	return keys, values
}

func writeRounds(ctx context.Context, app application) error {
	for round := range roundCount {
		keys, values := content(app, round)
		if err := app.write(ctx, keys, values); err != nil {
			return fmt.Errorf("%s: %w", app.name(), err)
		}
	}
	return nil
}

type rawApplication struct{ client *rawkv.Client }

func (a rawApplication) name() string { return "raw" }

func (a rawApplication) write(ctx context.Context, keys, values [][]byte) error {
	return a.client.BatchPut(ctx, keys, values)
}

func (a rawApplication) scanAll(ctx context.Context) (keys, values [][]byte, err error) {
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
	// keyPrefix is prepended to all keys of the application.
	keyPrefix string
	client    *txnkv.Client
}

func (a txnApplication) name() string { return a.title }

func (a txnApplication) write(ctx context.Context, keys, values [][]byte) error {
	txn, err := a.client.Begin()
	if err != nil {
		return err
	}
	for i := range keys {
		if err := txn.Set(append([]byte(a.keyPrefix), keys[i]...), values[i]); err != nil {
			return err
		}
	}
	return txn.Commit(ctx)
}

func (a txnApplication) scanAll(context.Context) (keys, values [][]byte, err error) {
	txn, err := a.client.Begin()
	if err != nil {
		return nil, nil, err
	}
	defer txn.Rollback()
	start, end := []byte(nil), []byte(nil)
	if a.keyPrefix != "" {
		start, end = []byte(a.keyPrefix), append([]byte(a.keyPrefix), 0xff)
	}
	found, err := txn.Iter(start, end)
	if err != nil {
		return nil, nil, err
	}
	defer found.Close()
	for found.Valid() {
		keys = append(keys, slices.Clone(found.Key()[len(a.keyPrefix):]))
		values = append(values, slices.Clone(found.Value()))
		if err := found.Next(); err != nil {
			return nil, nil, err
		}
	}
	return keys, values, nil
}

func (a txnApplication) close() { a.client.Close() }
