package txnapi

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/tikv/client-go/v2/tikvrpc"
	"github.com/tikv/client-go/v2/tikvrpc/interceptor"
	"github.com/tikv/client-go/v2/txnkv"
	"github.com/tikv/client-go/v2/txnkv/txnsnapshot"
	"stratakv/conformance/go-suite/check"
	"stratakv/conformance/go-suite/revision"
)

const stalePollInterval = 20 * time.Millisecond

// RunStaleReads reads older data from any replica, without contacting the leader. The cluster needs three stores.
func RunStaleReads(pd string, rev revision.Revision) int {
	var runner check.Runner
	client, err := txnkv.NewClient([]string{pd})
	runner.Run("connect", func(context.Context) error { return err })
	if err != nil {
		return runner.ExitCode()
	}
	defer client.Close()
	s := suite{client: client, rev: rev}
	runner.Run("stale-reads-of-several-stores", s.staleReads)
	runner.Run("stale-read-beside-a-newer-lock", s.staleReadOfLocked)
	runner.Run("stale-read-of-the-present-falls-back-to-the-leader", s.staleReadOfPresent)
	return runner.ExitCode()
}

// staleReads checks that followers serve stale reads with the old value. The client picks a store for each snapshot.
func (s suite) staleReads(ctx context.Context) error {
	name := key("stale", 1)
	before, err := s.writeTwice(ctx, name)
	if err != nil {
		return err
	}
	stores := map[string]bool{}
	for len(stores) < 2 {
		store, err := s.expectStaleRead(ctx, before, name, value(1))
		if err != nil {
			return err
		}
		if store != "" {
			stores[store] = true
		} else if err := pause(ctx, fmt.Sprintf("%d stores have served stale reads", len(stores))); err != nil {
			return err
		}
	}
	return nil
}

// staleReadOfLocked checks that the lock of a later transaction does not block a stale read.
func (s suite) staleReadOfLocked(ctx context.Context) error {
	name := key("stale", 2)
	before, err := s.writeTwice(ctx, name)
	if err != nil {
		return err
	}
	txn, err := s.beginAndLock(ctx, name)
	if err != nil {
		return err
	}
	for {
		store, err := s.expectStaleRead(ctx, before, name, value(1))
		if err != nil {
			return err
		}
		if store != "" {
			return txn.Rollback()
		}
		if err := pause(ctx, "no store has served the stale read"); err != nil {
			return err
		}
	}
}

// staleReadOfPresent reads at the current timestamp, which is above every replica's safe timestamp. The client must
// fall back to the leader.
func (s suite) staleReadOfPresent(ctx context.Context) error {
	name := key("stale", 3)
	if err := s.set(ctx, name, value(1)); err != nil {
		return err
	}
	now, err := s.client.GetTimestamp(ctx)
	if err != nil {
		return err
	}
	_, err = s.expectStaleRead(ctx, now, name, value(1))
	return err
}

// writeTwice writes two values, and returns a timestamp between them.
func (s suite) writeTwice(ctx context.Context, name []byte) (uint64, error) {
	if err := s.set(ctx, name, value(1)); err != nil {
		return 0, err
	}
	between, err := s.client.GetTimestamp(ctx)
	if err != nil {
		return 0, err
	}
	return between, s.set(ctx, name, value(2))
}

// expectStaleRead reads from a new snapshot and checks the value. It returns the address of the store that served the
// stale read, or "" if the read fell back to the leader.
func (s suite) expectStaleRead(ctx context.Context, at uint64, name, expected []byte) (string, error) {
	snapshot := s.client.GetSnapshot(at)
	snapshot.SetIsStalenessReadOnly(true)
	store := watchStaleReads(s.rev, snapshot)
	got, err := s.rev.SnapshotGet(ctx, snapshot, name)
	return store(), check.First(err, check.Bytes("stale read", expected, got))
}

func watchStaleReads(rev revision.Revision, snapshot *txnsnapshot.KVSnapshot) func() string {
	var mutex sync.Mutex
	store := ""
	rev.Intercept(snapshot, func(next interceptor.RPCInterceptorFunc) interceptor.RPCInterceptorFunc {
		return func(target string, request *tikvrpc.Request) (*tikvrpc.Response, error) {
			isStale := request.StaleRead
			response, err := next(target, request)
			if err != nil || !isStale {
				return response, err
			}
			if rejection, _ := response.GetRegionError(); rejection == nil {
				mutex.Lock()
				defer mutex.Unlock()
				store = target
			}
			return response, nil
		}
	})
	return func() string {
		mutex.Lock()
		defer mutex.Unlock()
		return store
	}
}

func pause(ctx context.Context, state string) error {
	select {
	case <-ctx.Done():
		return fmt.Errorf("%s: %w", state, ctx.Err())
	case <-time.After(stalePollInterval):
		return nil
	}
}
