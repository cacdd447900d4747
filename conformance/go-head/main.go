// The conformance programs on the newest client-go.
package main

import (
	"context"
	"strings"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/tikv/client-go/v2/config"
	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/tikvrpc/interceptor"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/transaction"
	"github.com/tikv/client-go/v2/txnkv/txnsnapshot"
	"stratakv/conformance/go-suite/command"
	"stratakv/conformance/go-suite/revision"
)

func main() {
	command.Main(revision.Revision{
		Name:               "client-go-head",
		PutsEmptyRawValues: true,
		RunFairLocking:     runFairLocking,
		ServeOperations:    serveOperations,
		ConnectRaw: func(ctx context.Context, pd string, api revision.API) (*rawkv.Client, error) {
			return rawkv.NewClientWithOpts(
				ctx, strings.Split(pd, ","), rawkv.WithSecurity(config.GetGlobalConfig().Security),
				rawkv.WithAPIVersion(api.ClientVersion()), rawkv.WithKeyspace(api.Keyspace))
		},
		ConnectTxn: func(pd string, api revision.API) (*txnkv.Client, error) {
			return txnkv.NewClient(
				strings.Split(pd, ","), txnkv.WithAPIVersion(api.ClientVersion()), txnkv.WithKeyspace(api.Keyspace))
		},
		RawPrefix: func(client *rawkv.Client) []byte {
			return client.GetPDClient().(*tikv.CodecPDClient).GetCodec().EncodeKey(nil)
		},
		Get: func(ctx context.Context, txn *transaction.KVTxn, key []byte) ([]byte, error) {
			entry, err := txn.Get(ctx, key)
			return entry.Value, err
		},
		BatchGet: func(ctx context.Context, txn *transaction.KVTxn, keys [][]byte) (map[string][]byte, error) {
			entries, err := txn.BatchGet(ctx, keys)
			if err != nil {
				return nil, err
			}
			values := make(map[string][]byte, len(entries))
			for key, entry := range entries {
				values[key] = entry.Value
			}
			return values, nil
		},
		SnapshotGet: func(ctx context.Context, snapshot *txnsnapshot.KVSnapshot, key []byte) ([]byte, error) {
			entry, err := snapshot.Get(ctx, key)
			return entry.Value, err
		},
		IterReverse: func(txn *transaction.KVTxn, end []byte) (revision.Iterator, error) {
			return txn.IterReverse(end, nil)
		},
		Intercept: func(
			snapshot *txnsnapshot.KVSnapshot, wrap func(interceptor.RPCInterceptorFunc) interceptor.RPCInterceptorFunc,
		) {
			snapshot.SetRPCInterceptor(interceptor.NewRPCInterceptor("conformance", wrap))
		},
		SetLocked: func(request *kvrpcpb.PrewriteRequest) {
			for range request.Mutations {
				request.PessimisticActions = append(
					request.PessimisticActions, kvrpcpb.PrewriteRequest_DO_PESSIMISTIC_CHECK)
			}
		},
	})
}
