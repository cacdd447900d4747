package ycsbtable

import (
	"bytes"
	"context"
	"fmt"

	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/txnkv"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/revision"
)

// page is how many rows of a raw scan are requested at a time: about 1 MiB.
const page = 1000

// Run checks the table in mode "raw" or "txn". go-ycsb has transactions in V1 only.
func Run(pd, mode string, api revision.API, rev revision.Revision, shape Shape) int {
	scan := scanTxn
	if mode == "raw" {
		scan = func(ctx context.Context, pd string, start, end []byte, each func(key, row []byte) error) error {
			client, err := rev.ConnectRaw(ctx, pd, api)
			if err != nil {
				return err
			}
			defer client.Close()
			return scanRaw(ctx, client, start, end, each)
		}
	}
	var runner check.Runner
	runner.Run("every-row", func(ctx context.Context) error { return verify(ctx, pd, scan, shape) })
	return runner.ExitCode()
}

type scanner func(ctx context.Context, pd string, start, end []byte, each func(key, row []byte) error) error

func verify(ctx context.Context, pd string, scan scanner, shape Shape) error {
	expected := make(map[string]bool, shape.RecordCount)
	for record := range shape.RecordCount {
		expected[rowName(record)] = true
	}
	if len(expected) != shape.RecordCount {
		return fmt.Errorf("%d records have only %d names", shape.RecordCount, len(expected))
	}
	prefix := []byte(shape.Table + ":")
	end := append(bytes.Clone(prefix[:len(prefix)-1]), prefix[len(prefix)-1]+1)
	rows := 0
	var previous []byte
	each := func(key, row []byte) error {
		if previous != nil && bytes.Compare(previous, key) >= 0 {
			return fmt.Errorf("scan returned %q after %q", key, previous)
		}
		previous = bytes.Clone(key)
		name := string(key[len(prefix):])
		if !expected[name] {
			return fmt.Errorf("row %q is unexpected", key)
		}
		rows++
		if err := checkRow(shape, name, row); err != nil {
			return fmt.Errorf("row %q: %w", key, err)
		}
		return nil
	}
	if err := scan(ctx, pd, prefix, end, each); err != nil {
		return err
	}
	fmt.Printf("note every-row: %d rows of %d fields, %d bytes each\n", rows, shape.FieldCount, shape.FieldBytes)
	return check.Equal("rows", shape.RecordCount, rows)
}

func scanRaw(ctx context.Context, client *rawkv.Client, start, end []byte, each func(key, row []byte) error) error {
	for {
		keys, rows, err := client.Scan(ctx, start, end, page)
		if err != nil {
			return err
		}
		for i := range keys {
			if err := each(keys[i], rows[i]); err != nil {
				return err
			}
		}
		if len(keys) < page {
			return nil
		}
		start = append(bytes.Clone(keys[len(keys)-1]), 0)
	}
}

func scanTxn(ctx context.Context, pd string, start, end []byte, each func(key, row []byte) error) error {
	client, err := txnkv.NewClient([]string{pd})
	if err != nil {
		return err
	}
	defer client.Close()
	txn, err := client.Begin()
	if err != nil {
		return err
	}
	defer txn.Rollback()
	found, err := txn.Iter(start, end)
	if err != nil {
		return err
	}
	defer found.Close()
	for found.Valid() {
		if err := each(found.Key(), found.Value()); err != nil {
			return err
		}
		if err := found.Next(); err != nil {
			return err
		}
	}
	return nil
}
