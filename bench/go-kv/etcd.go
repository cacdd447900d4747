package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

type etcd struct {
	client *clientv3.Client
}

func connectEtcd(address string) (Server, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(address, ","), DialTimeout: 5 * time.Second})
	if err != nil {
		return nil, err
	}
	return &etcd{client: client}, nil
}

func (e *etcd) Get(ctx context.Context, key []byte) ([]byte, error) {
	resp, err := e.client.Get(ctx, string(key))
	if err != nil {
		return nil, err
	}
	if len(resp.Kvs) == 0 {
		return nil, fmt.Errorf("key not found")
	}
	return resp.Kvs[0].Value, nil
}

func (e *etcd) Put(ctx context.Context, key, value []byte) error {
	_, err := e.client.Put(ctx, string(key), string(value))
	return err
}

func (e *etcd) Scan(ctx context.Context, start []byte, limit int) ([][]byte, error) {
	resp, err := e.client.Get(ctx, string(start), clientv3.WithFromKey(), clientv3.WithLimit(int64(limit)))
	if err != nil {
		return nil, err
	}
	values := make([][]byte, len(resp.Kvs))
	for at, kv := range resp.Kvs {
		values[at] = kv.Value
	}
	return values, nil
}

func (e *etcd) TxnPut(ctx context.Context, key, value []byte) error {
	return e.Put(ctx, key, value)
}

func (e *etcd) ReadModifyWrite(ctx context.Context, key, value []byte) (int, error) {
	for retries := 0; ; retries++ {
		read, err := e.client.Get(ctx, string(key))
		if err != nil {
			return retries, err
		}
		if len(read.Kvs) == 0 {
			return retries, fmt.Errorf("key not found")
		}
		unchanged := clientv3.Compare(clientv3.ModRevision(string(key)), "=", read.Kvs[0].ModRevision)
		resp, err := e.client.Txn(ctx).If(unchanged).Then(clientv3.OpPut(string(key), string(value))).Commit()
		if err != nil {
			return retries, err
		}
		if resp.Succeeded {
			return retries, nil
		}
	}
}

// MeanBatchSize is 1, because the etcd client does not batch requests.
func (e *etcd) MeanBatchSize() float64 {
	return 1
}

func (e *etcd) Close() {
	e.client.Close()
}
