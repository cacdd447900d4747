package main

import (
	"context"
	"time"

	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/txnkv"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// tikv uses client-go with its default settings.
type tikv struct {
	client *txnkv.Client
}

func connectTiKV(endpoints []string) (client, error) {
	logger, properties, err := log.InitLogger(&log.Config{Level: "fatal"})
	if err != nil {
		return nil, err
	}
	log.ReplaceGlobals(logger, properties)
	c, err := txnkv.NewClient(endpoints)
	return tikv{c}, err
}

func (t tikv) put(ctx context.Context, key string) error {
	txn, err := t.client.Begin()
	if err != nil {
		return err
	}
	if err := txn.Set([]byte(key), []byte(key)); err != nil {
		return err
	}
	return txn.Commit(ctx)
}

func (t tikv) count(ctx context.Context, keys []string) (int, error) {
	txn, err := t.client.Begin()
	if err != nil {
		return 0, err
	}
	defer txn.Rollback()
	batch := make([][]byte, len(keys))
	for at, key := range keys {
		batch[at] = []byte(key)
	}
	entries, err := txn.BatchGet(ctx, batch)
	count := 0
	for key, entry := range entries {
		if string(entry.Value) == key {
			count++
		}
	}
	return count, err
}

// etcd limits the time of a put, because etcd's client has no timeout of its own.
type etcd struct {
	client         *clientv3.Client
	attemptTimeout time.Duration
}

func connectEtcd(endpoints []string, attemptTimeout time.Duration) (client, error) {
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	return etcd{c, attemptTimeout}, err
}

func (e etcd) put(ctx context.Context, key string) error {
	ctx, cancel := context.WithTimeout(ctx, e.attemptTimeout)
	defer cancel()
	_, err := e.client.Put(ctx, key, key)
	return err
}

func (e etcd) count(ctx context.Context, keys []string) (int, error) {
	count := 0
	for _, key := range keys {
		resp, err := e.client.Get(ctx, key)
		if err != nil {
			return 0, err
		}
		if len(resp.Kvs) == 1 && string(resp.Kvs[0].Value) == key {
			count++
		}
	}
	return count, nil
}
