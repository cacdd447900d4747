package txnapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"stratakv/conformance/go-suite/check"
)

const (
	// shortTTL is a lock TTL that expires during a check.
	shortTTL = 400 * time.Millisecond
	// longTTL is a lock TTL that does not expire during a check, so a read must not depend on its expiry.
	longTTL = 10 * time.Minute
)

func (s suite) readerBelowLock(ctx context.Context) error {
	keys, values, err := s.fill(ctx, "below", 2)
	if err != nil {
		return err
	}
	before, err := s.client.GetTimestamp(ctx)
	if err != nil {
		return err
	}
	txn, err := s.abandon(ctx, "below", 2)
	if err := check.First(err, txn.prewrite(ctx, longTTL)); err != nil {
		return err
	}
	got, err := s.rev.SnapshotGet(ctx, s.client.GetSnapshot(before), keys[1])
	return check.First(err, check.Bytes("value below the lock", values[1], got), txn.finish(ctx))
}

// finish commits an abandoned transaction at the current timestamp.
func (txn *abandoned) finish(ctx context.Context) error {
	commitTS, err := txn.s.client.GetTimestamp(ctx)
	if err != nil {
		return err
	}
	rejected, err := txn.commit(ctx, commitTS, txn.keys...)
	if err == nil && rejected != nil {
		err = fmt.Errorf("commit: %v", rejected)
	}
	return err
}

// readerBypassesLiveLock checks that a reader pushes the min commit timestamp of a live transaction and then bypasses
// its lock.
func (s suite) readerBypassesLiveLock(ctx context.Context) error {
	keys, values, err := s.fill(ctx, "pass", 2)
	if err != nil {
		return err
	}
	txn, err := s.abandon(ctx, "pass", 2)
	if err := check.First(err, txn.prewrite(ctx, longTTL)); err != nil {
		return err
	}
	tooEarly, err := s.client.GetTimestamp(ctx)
	if err := check.First(err,
		s.expectValue(ctx, keys[0], values[0]),
		s.expectValue(ctx, keys[1], values[1])); err != nil {
		return err
	}
	rejected, err := txn.commit(ctx, tooEarly, txn.keys...)
	if err != nil {
		return err
	}
	if rejected.GetCommitTsExpired() == nil {
		return fmt.Errorf("a commit below a reader: want commit_ts_expired, got %v", rejected)
	}
	return check.First(txn.finish(ctx), s.expectValue(ctx, keys[1], txn.values[1]))
}

func (s suite) deadBeforeCommit(ctx context.Context) error {
	keys, values, err := s.fill(ctx, "dead", 2)
	if err != nil {
		return err
	}
	txn, err := s.abandon(ctx, "dead", 2)
	if err := check.First(err, txn.prewrite(ctx, shortTTL)); err != nil {
		return err
	}
	time.Sleep(2 * shortTTL)
	if err := check.First(
		s.expectValue(ctx, keys[1], values[1]),
		s.expectValue(ctx, keys[0], values[0])); err != nil {
		return err
	}
	commitTS, err := s.client.GetTimestamp(ctx)
	if err != nil {
		return err
	}
	rejected, err := txn.commit(ctx, commitTS, txn.keys[0])
	if err != nil {
		return err
	}
	if rejected == nil {
		return errors.New("a transaction that was rolled back could commit")
	}
	return check.First(s.set(ctx, keys[0], value(7)), s.expectValue(ctx, keys[0], value(7)))
}

func (s suite) deadAfterPrimary(ctx context.Context) error {
	if _, _, err := s.fill(ctx, "primary", 3); err != nil {
		return err
	}
	txn, err := s.abandon(ctx, "primary", 3)
	if err := check.First(err, txn.prewrite(ctx, longTTL)); err != nil {
		return err
	}
	commitTS, err := s.client.GetTimestamp(ctx)
	if err != nil {
		return err
	}
	rejected, err := txn.commit(ctx, commitTS, txn.keys[0])
	if err != nil || rejected != nil {
		return fmt.Errorf("commit of the primary: %v, %v", rejected, err)
	}
	return check.First(
		s.expectValue(ctx, txn.keys[2], txn.values[2]),
		s.expectValue(ctx, txn.keys[1], txn.values[1]),
		s.expectValue(ctx, txn.keys[0], txn.values[0]),
	)
}

// deadAsyncCommit checks that a transaction is committed once all keys are prewritten, even without a commit request.
func (s suite) deadAsyncCommit(ctx context.Context) error {
	txn, err := s.abandon(ctx, "async", 4)
	if err != nil {
		return err
	}
	resp, err := txn.prewriteWith(ctx, shortTTL, func(request *kvrpcpb.PrewriteRequest) {
		request.UseAsyncCommit = true
		request.Secondaries = txn.keys[1:]
	})
	if err != nil {
		return err
	}
	if resp.MinCommitTs == 0 {
		return errors.New("the server rejected async commit")
	}
	time.Sleep(2 * shortTTL)
	for i, key := range slices.Backward(txn.keys) {
		if err := s.expectValue(ctx, key, txn.values[i]); err != nil {
			return err
		}
	}
	return nil
}

// deadHalfWayInAsyncCommit checks that a transaction is rolled back if one secondary was never prewritten.
func (s suite) deadHalfWayInAsyncCommit(ctx context.Context) error {
	txn, err := s.abandon(ctx, "async-half", 4)
	if err != nil {
		return err
	}
	missing := txn.keys[3]
	txn.keys, txn.values = txn.keys[:3], txn.values[:3]
	resp, err := txn.prewriteWith(ctx, shortTTL, func(request *kvrpcpb.PrewriteRequest) {
		request.UseAsyncCommit = true
		request.Secondaries = append(append([][]byte{}, txn.keys[1:]...), missing)
	})
	if err != nil {
		return err
	}
	if resp.MinCommitTs == 0 {
		return errors.New("the server rejected async commit")
	}
	time.Sleep(2 * shortTTL)
	for _, key := range slices.Backward(txn.keys) {
		if err := s.expectAbsent(ctx, key); err != nil {
			return err
		}
	}
	return check.First(s.expectAbsent(ctx, missing), s.set(ctx, missing, value(1)), s.expectValue(ctx, missing, value(1)))
}

// onePhase checks that a 1PC prewrite alone commits a transaction.
func (s suite) onePhase(ctx context.Context) error {
	txn, err := s.abandon(ctx, "one-phase", 3)
	if err != nil {
		return err
	}
	resp, err := txn.prewriteWith(ctx, shortTTL, func(request *kvrpcpb.PrewriteRequest) { request.TryOnePc = true })
	if err != nil {
		return err
	}
	if resp.OnePcCommitTs == 0 {
		return errors.New("the server rejected one-phase commit")
	}
	for i := range txn.keys {
		if err := s.expectValue(ctx, txn.keys[i], txn.values[i]); err != nil {
			return err
		}
	}
	return nil
}

func (s suite) deadWithManyLocks(ctx context.Context) error {
	const count = 600
	keys, values, err := s.fill(ctx, "many", count)
	if err != nil {
		return err
	}
	txn, err := s.abandon(ctx, "many", count)
	if err := check.First(err, txn.prewrite(ctx, shortTTL)); err != nil {
		return err
	}
	time.Sleep(2 * shortTTL)
	reader, err := s.client.Begin()
	if err != nil {
		return err
	}
	found, err := reader.Iter(keys[0], rangeEnd("many"))
	if err != nil {
		return err
	}
	gotKeys, gotValues, err := drain(found, always)
	return check.First(err,
		check.All("keys", keys, gotKeys),
		check.All("values", values, gotValues),
		reader.Rollback())
}

func (s suite) heartbeat(ctx context.Context) error {
	txn, err := s.abandon(ctx, "heartbeat", 2)
	if err := check.First(err, txn.prewrite(ctx, shortTTL)); err != nil {
		return err
	}
	for _, step := range []struct{ advised, want time.Duration }{{longTTL, longTTL}, {shortTTL, longTTL}} {
		got, err := txn.heartbeat(ctx, step.advised)
		if err := check.First(err, check.Equal("lifetime", step.want, got)); err != nil {
			return err
		}
	}
	time.Sleep(2 * shortTTL)
	now, err := s.client.GetTimestamp(ctx)
	if err != nil {
		return err
	}
	status, err := txn.status(ctx, now)
	if err != nil {
		return err
	}
	if status.Error != nil || status.LockTtl == 0 {
		return fmt.Errorf("the lock expired despite the heartbeat: %v", status)
	}
	return check.First(txn.finish(ctx), s.expectValue(ctx, txn.keys[1], txn.values[1]))
}
