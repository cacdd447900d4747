package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"stratakv/conformance/go-suite/locking"
)

const lockWaitMs = 3000

type operations struct {
	raw *rawkv.Client
	txn *txnkv.Client
}

// serveOperations runs the requests on standard input concurrently, until it is closed. The protocol is described in
// src/chaos/program-client.ts.
func serveOperations(raw *rawkv.Client, txn *txnkv.Client) error {
	o := operations{raw.SetAtomicForCAS(true), txn}
	fmt.Println("ready")
	requests := bufio.NewScanner(os.Stdin)
	for requests.Scan() {
		fields := strings.Split(requests.Text(), "\t")
		go func() {
			id, operation := fields[0], fields[1]
			results, err := o.run(context.Background(), id, operation, fields[2:])
			outcome := "ok"
			if err != nil {
				outcome, results = "failed", []string{strconv.Quote(err.Error())}
				if operation == "cas" || tikverr.IsErrorUndetermined(err) {
					outcome = "unknown"
				}
			}
			fmt.Printf("%s\t%s\t%s\n", id, outcome, strings.Join(results, "\t"))
		}()
	}
	return requests.Err()
}

func (o operations) run(ctx context.Context, id, operation string, args []string) ([]string, error) {
	switch operation {
	case "get":
		value, err := o.raw.Get(ctx, []byte(args[0]))
		return []string{string(value)}, err
	case "cas":
		var previous []byte
		if args[1] != "" {
			previous = []byte(args[1])
		}
		_, swapped, err := o.raw.CompareAndSwap(ctx, []byte(args[0]), previous, []byte(args[2]))
		return []string{strconv.FormatBool(swapped)}, err
	case "append":
		return o.append(ctx, id, args)
	}
	panic("unknown operation " + operation)
}

func (o operations) append(ctx context.Context, id string, args []string) ([]string, error) {
	lockMode, commitMode, keys := args[0], args[1], args[4:]
	padding, paddingErr := strconv.Atoi(args[2])
	writeCount, countErr := strconv.Atoi(args[3])
	if err := errors.Join(paddingErr, countErr); err != nil {
		panic(err)
	}
	txn, err := o.txn.Begin()
	if err != nil {
		return nil, err
	}
	txn.SetPessimistic(lockMode != "optimistic")
	txn.SetEnableAsyncCommit(strings.Contains(commitMode, "async"))
	txn.SetEnable1PC(strings.Contains(commitMode, "1pc"))
	var lists []string
	for index, key := range keys {
		value, err := o.read(ctx, txn, lockMode, []byte(key))
		list := strings.TrimSpace(string(value))
		lists = append(lists, list)
		if err == nil && index < writeCount {
			err = txn.Set([]byte(key), []byte(strings.TrimPrefix(list+","+id, ",")+strings.Repeat(" ", padding)))
		}
		if err != nil {
			return nil, fmt.Errorf("%v (rollback: %v)", err, txn.Rollback())
		}
	}
	var info transaction.TxnInfo
	txn.SetCommitCallback(func(text string, _ error) {
		if err := json.Unmarshal([]byte(text), &info); err != nil {
			panic(err)
		}
	})
	err = txn.Commit(ctx)
	return append([]string{fmt.Sprint(txn.StartTS()), fmt.Sprint(info.CommitTS)}, lists...), err
}

func (o operations) read(ctx context.Context, txn *transaction.KVTxn, lockMode string, key []byte) ([]byte, error) {
	switch lockMode {
	case "fair":
		found, _, err := fairSuite{o.txn}.lock(ctx, txn, key, lockWaitMs, false)
		return found.Value, err
	case "pessimistic":
		values, err := locking.ForUpdate(ctx, o.txn, txn, lockWaitMs, key)
		return values[string(key)], err
	}
	entry, err := txn.Get(ctx, key)
	if tikverr.IsErrNotFound(err) {
		return nil, nil
	}
	return entry.Value, err
}
