// Package probe reads and writes one key, and prints "allowed OPERATION" or "denied OPERATION: error" for each.
package probe

import (
	"context"
	"errors"
	"fmt"

	tikverr "github.com/tikv/client-go/v2/error"
	"stratakv/conformance/go-suite/revision"
)

var key = []byte("probe")

// Run uses the raw or the transactional API, according to mode.
func Run(pd, mode string, api revision.API, rev revision.Revision) {
	ctx := context.Background()
	if mode == "raw" {
		client, err := rev.ConnectRaw(ctx, pd, api)
		if report("connect", err) {
			_, err = client.Get(ctx, key)
			if report("read", err) {
				report("write", client.Put(ctx, key, key))
			}
		}
		return
	}
	client, err := rev.ConnectTxn(pd, api)
	if !report("connect", err) {
		return
	}
	txn, err := client.Begin()
	if err == nil {
		_, err = rev.Get(ctx, txn, key)
	}
	if tikverr.IsErrNotFound(err) {
		err = nil
	}
	if report("read", err) {
		report("write", errors.Join(txn.Set(key, key), txn.Commit(ctx)))
	}
}

func report(operation string, err error) bool {
	if err != nil {
		fmt.Printf("denied %s: %v\n", operation, err)
		return false
	}
	fmt.Printf("allowed %s\n", operation)
	return true
}
