// Command etcd-concurrency checks etcd's concurrency package against a PD whose leader changes.
//
//	etcd-concurrency ENDPOINTS ENDPOINTS
//
// It has one client for each comma-separated list. It sets up every check, prints "ready", and waits for a line on its
// standard input while the runner changes the leader. Then it completes the checks and prints their results.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

// A check starts its work and returns the function that completes it after the leader changes.
type check func(ctx context.Context, first, second *clientv3.Client) (finish func() error)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	first, second := connect(os.Args[1]), connect(os.Args[2])
	checks := map[string]check{"mutex": mutex, "election": election, "contention": contention, "expiry": expiry}
	finishers := map[string]func() error{}
	for name, start := range checks {
		finishers[name] = start(ctx, first, second)
	}
	fmt.Println("ready")
	must(bufio.NewReader(os.Stdin).ReadString('\n'))
	time.AfterFunc(time.Minute, cancel)
	for name, finish := range finishers {
		if err := finish(); err != nil {
			fmt.Printf("fail go-%s: %s\n", name, strings.ReplaceAll(err.Error(), "\n", " | "))
		} else {
			fmt.Printf("pass go-%s\n", name)
		}
	}
}

// mutex checks that a lock stays with its holder, and that its waiter stays in the queue.
func mutex(ctx context.Context, first, second *clientv3.Client) func() error {
	holder := concurrency.NewMutex(session(first), "mutex")
	must(0, holder.Lock(ctx))
	locked := make(chan error, 1)
	waiter := concurrency.NewMutex(session(second), "mutex")
	go func() { locked <- waiter.Lock(ctx) }()
	awaitKeys(ctx, first, "mutex/", 2)
	return func() error {
		if len(locked) > 0 {
			return fmt.Errorf("the waiter returned while the lock was held: %v", <-locked)
		}
		if err := concurrency.NewMutex(session(second), "mutex").TryLock(ctx); !errors.Is(err, concurrency.ErrLocked) {
			return fmt.Errorf("TryLock of a held lock returned %v", err)
		}
		if !must(first.Txn(ctx).If(holder.IsOwner()).Commit()).Succeeded {
			return errors.New("the holder has lost the lock")
		}
		return errors.Join(holder.Unlock(ctx), <-locked)
	}
}

// election checks that the elected candidate stays the leader, and that an observer sees each value once.
func election(ctx context.Context, first, second *clientv3.Client) func() error {
	leader := concurrency.NewElection(session(second), "election")
	must(0, leader.Campaign(ctx, "a"))
	candidate := concurrency.NewElection(session(first), "election")
	elected := make(chan error, 1)
	go func() { elected <- candidate.Campaign(ctx, "b") }()
	awaitKeys(ctx, first, "election/", 2)
	observed := candidate.Observe(ctx)
	expect := func(want string) error {
		response, isOpen := <-observed
		if !isOpen {
			return fmt.Errorf("the observer stopped before %q", want)
		}
		if got := string(response.Kvs[0].Value); got != want {
			return fmt.Errorf("observed %q instead of %q", got, want)
		}
		return nil
	}
	must(0, expect("a"))
	return func() error {
		if len(elected) > 0 {
			return fmt.Errorf("the second campaign ended while there was a leader: %v", <-elected)
		}
		return errors.Join(leader.Proclaim(ctx, "a2"), expect("a2"), leader.Resign(ctx), <-elected, expect("b"))
	}
}

// contention increments a counter under a contended lock for the whole run. The lock must be exclusive, and a watcher
// must see every increment exactly once.
func contention(ctx context.Context, first, second *clientv3.Client) func() error {
	created := must(first.Put(ctx, "counter", "0"))
	events := second.Watch(ctx, "counter", clientv3.WithRev(created.Header.Revision+1))
	var holders, overlaps, acknowledged, failures, stopAt atomic.Int64
	var workers sync.WaitGroup
	var sessions []*concurrency.Session
	for _, client := range []*clientv3.Client{first, second, second} {
		own := session(client)
		sessions = append(sessions, own)
		lock := concurrency.NewMutex(own, "contended")
		// As on etcd, a write that is in flight when the leader changes can fail.
		retry := func(call func(context.Context) error) {
			for call(ctx) != nil && ctx.Err() == nil {
				failures.Add(1)
				time.Sleep(50 * time.Millisecond)
			}
		}
		workers.Go(func() {
			for ctx.Err() == nil && (stopAt.Load() == 0 || acknowledged.Load() < stopAt.Load()) {
				retry(lock.Lock)
				if holders.Add(1) > 1 {
					overlaps.Add(1)
				}
				retry(func(ctx context.Context) error { return increment(ctx, client) })
				acknowledged.Add(1)
				time.Sleep(20 * time.Millisecond)
				holders.Add(-1)
				retry(lock.Unlock)
			}
		})
	}
	return func() error {
		stopAt.Store(acknowledged.Load() + 10)
		workers.Wait()
		for _, each := range sessions {
			if each.Ctx().Err() != nil {
				return errors.New("a session has expired")
			}
		}
		total := must(strconv.ParseInt(string(must(first.Get(ctx, "counter")).Kvs[0].Value), 10, 64))
		fmt.Printf("note go-contention: %d increments, %d failed calls\n", total, failures.Load())
		if overlaps.Load() > 0 || total < acknowledged.Load() || total > acknowledged.Load()+failures.Load() {
			return fmt.Errorf("%d overlaps, counter %d after %d increments", overlaps.Load(), total, acknowledged.Load())
		}
		for seen := int64(0); seen < total; {
			response, isOpen := <-events
			if !isOpen || response.Err() != nil {
				return fmt.Errorf("the watch ended after %d of %d events: %v", seen, total, response.Err())
			}
			for _, event := range response.Events {
				if seen++; string(event.Kv.Value) != strconv.FormatInt(seen, 10) {
					return fmt.Errorf("event %d has the value %s", seen, event.Kv.Value)
				}
			}
		}
		return nil
	}
}

func increment(ctx context.Context, client *clientv3.Client) error {
	_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
		stm.Put("counter", strconv.Itoa(must(strconv.Atoi(stm.Get("counter")))+1))
		return nil
	}, concurrency.WithAbortContext(ctx))
	return err
}

// expiry checks that the lock of a client that stopped its renewals under an earlier leader passes to the waiter, but
// not before its TTL.
func expiry(ctx context.Context, first, second *clientv3.Client) func() error {
	start := time.Now()
	abandoned := session(first)
	must(0, concurrency.NewMutex(abandoned, "abandoned").Lock(ctx))
	abandoned.Orphan()
	waiter := concurrency.NewMutex(session(second), "abandoned")
	result := make(chan error, 1)
	go func() {
		err := waiter.Lock(ctx)
		if elapsed := time.Since(start); err == nil && elapsed < ttlSeconds*time.Second {
			err = fmt.Errorf("the lease expired after %s", elapsed)
		}
		result <- err
	}()
	awaitKeys(ctx, first, "abandoned/", 2)
	return func() error { return <-result }
}

const ttlSeconds = 10

func session(client *clientv3.Client) *concurrency.Session {
	return must(concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds)))
}

func connect(endpoints string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: strings.Split(endpoints, ","), Logger: zap.NewNop()}))
}

func awaitKeys(ctx context.Context, client *clientv3.Client, prefix string, count int64) {
	for must(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count < count {
		time.Sleep(10 * time.Millisecond)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		fmt.Printf("fail go: %s\n", err)
		os.Exit(1)
	}
	return value
}
