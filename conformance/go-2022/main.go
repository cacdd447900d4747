// The conformance programs on the client-go of July 2022, the one that go-ycsb pins.
package main

import (
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/tikv/client-go/v2/config"
	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/tikvrpc/interceptor"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"github.com/tikv/client-go/v2/txnkv/txnsnapshot"
	"stratakv/conformance/go-suite/command"
	"stratakv/conformance/go-suite/revision"
)

func main() {
	command.Main(revision.Revision{
		Name: "client-go-2022",
		ConnectRaw: func(ctx context.Context, pd string, api revision.API) (*rawkv.Client, error) {
			if api.Keyspace != "" {
				return nil, errors.New("this revision supports only the DEFAULT keyspace")
			}
			return rawkv.NewClientWithOpts(ctx, []string{pd}, rawkv.WithSecurity(config.GetGlobalConfig().Security),
				rawkv.WithAPIVersion(api.ClientVersion()))
		},
		ConnectTxn: func(pd string, api revision.API) (*txnkv.Client, error) {
			if api.ClientVersion() != kvrpcpb.APIVersion_V1 {
				return nil, errors.New("this revision has transactions in V1 only")
			}
			return txnkv.NewClient([]string{pd})
		},
		RawPrefix: func(*rawkv.Client) []byte { return []byte{'r', 0, 0, 0} },
		Get: func(ctx context.Context, txn *transaction.KVTxn, key []byte) ([]byte, error) {
			return txn.Get(ctx, key)
		},
		BatchGet: func(ctx context.Context, txn *transaction.KVTxn, keys [][]byte) (map[string][]byte, error) {
			return txn.BatchGet(ctx, keys)
		},
		SnapshotGet: func(ctx context.Context, snapshot *txnsnapshot.KVSnapshot, key []byte) ([]byte, error) {
			return snapshot.Get(ctx, key)
		},
		IterReverse: func(txn *transaction.KVTxn, end []byte) (revision.Iterator, error) {
			return txn.IterReverse(end)
		},
		Intercept: func(
			snapshot *txnsnapshot.KVSnapshot, wrap func(interceptor.RPCInterceptorFunc) interceptor.RPCInterceptorFunc,
		) {
			snapshot.SetRPCInterceptor(wrap)
		},
		SetLocked: func(request *kvrpcpb.PrewriteRequest) {
			for range request.Mutations {
				request.IsPessimisticLock = append(request.IsPessimisticLock, true)
			}
		},
	})
}
