// Package revision abstracts the API differences between the July 2022 client-go and the latest one. The rest of this
// module compiles against both; each program's go.mod selects the version.
package revision

import (
	"context"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/tikvrpc/interceptor"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"github.com/tikv/client-go/v2/txnkv/txnsnapshot"
	"stratakv/conformance/go-suite/check"
)

// Iterator is what both revisions return from a scan.
type Iterator interface {
	Valid() bool
	Key() []byte
	Value() []byte
	Next() error
	Close()
}

// Revision is the adapter for one version of client-go.
type Revision struct {
	// Name identifies the revision in output.
	Name string
	// PutsEmptyRawValues reports whether rawkv sends an empty value or rejects it itself.
	PutsEmptyRawValues bool

	// ConnectRaw and ConnectTxn fail when this revision does not know the API or its keyspaces.
	ConnectRaw func(ctx context.Context, pd string, api API) (*rawkv.Client, error)
	ConnectTxn func(pd string, api API) (*txnkv.Client, error)
	// RawPrefix is what the client puts in front of each key in V2.
	RawPrefix func(client *rawkv.Client) []byte

	Get         func(ctx context.Context, txn *transaction.KVTxn, key []byte) ([]byte, error)
	BatchGet    func(ctx context.Context, txn *transaction.KVTxn, keys [][]byte) (map[string][]byte, error)
	SnapshotGet func(ctx context.Context, snapshot *txnsnapshot.KVSnapshot, key []byte) ([]byte, error)
	// IterReverse walks down from the largest key below end. It has no lower bound: the caller stops.
	IterReverse func(txn *transaction.KVTxn, end []byte) (Iterator, error)
	// Intercept lets the caller see the requests of a snapshot.
	Intercept func(snapshot *txnsnapshot.KVSnapshot, wrap func(interceptor.RPCInterceptorFunc) interceptor.RPCInterceptorFunc)
	// SetLocked marks all keys of a prewrite as pessimistically locked.
	SetLocked func(request *kvrpcpb.PrewriteRequest)
	// RunFairLocking runs the checks of fair locking. It is nil if this revision has no fair locking.
	RunFairLocking func(runner *check.Runner, client *txnkv.Client)
	// ServeOperations runs the requests of a chaos run. It is nil if this revision has no transactions in API V2.
	ServeOperations func(raw *rawkv.Client, txn *txnkv.Client) error
}
