package rawapi

import (
	"context"
	"errors"
	"fmt"
	"time"

	"stratakv/conformance/go-suite/check"
)

// longTTL is a TTL in seconds that does not expire during a check.
const longTTL = 1000

// expectTTL checks the remaining TTL of a key. 0 means that the key never expires.
func (s suite) expectTTL(ctx context.Context, key []byte, ttl uint64) error {
	left, err := s.client.GetKeyTTL(ctx, key)
	if err != nil {
		return err
	}
	if left == nil {
		return fmt.Errorf("ttl of %q: not found", key)
	}
	if *left > ttl || *left+uint64(check.Timeout/time.Second) < ttl {
		return fmt.Errorf("ttl of %q: want at most %d s, got %d", key, ttl, *left)
	}
	return nil
}

func (s suite) expectNoTTL(ctx context.Context, key []byte) error {
	left, err := s.client.GetKeyTTL(ctx, key)
	if err != nil {
		return err
	}
	if left != nil {
		return fmt.Errorf("ttl of %q: want not found, got %d", key, *left)
	}
	return nil
}

func (s suite) ttl(ctx context.Context) error {
	name := key("ttl", 1)
	return check.First(
		s.expectNoTTL(ctx, name),
		s.client.PutWithTTL(ctx, name, value(1), longTTL),
		s.expectValue(ctx, name, value(1)),
		s.expectTTL(ctx, name, longTTL),
		// Without a TTL the value stays forever.
		s.client.Put(ctx, name, value(2)),
		s.expectTTL(ctx, name, 0),
		s.client.Delete(ctx, name),
		s.expectNoTTL(ctx, name),
	)
}

func (s suite) ttlOfBatch(ctx context.Context) error {
	keys, values := [][]byte{key("ttl-batch", 1), key("ttl-batch", 2)}, [][]byte{value(1), value(2)}
	return check.First(
		s.client.BatchPutWithTTL(ctx, keys, values, []uint64{longTTL, 0}),
		s.expectTTL(ctx, keys[0], longTTL),
		s.expectTTL(ctx, keys[1], 0),
	)
}

// expired lets a key between two others expire, and checks that no read method returns it.
func (s suite) expired(ctx context.Context) error {
	keys, values, err := s.fill(ctx, "expired", 3)
	if err != nil {
		return err
	}
	if err := s.client.PutWithTTL(ctx, keys[1], values[1], 1); err != nil {
		return err
	}
	for {
		got, err := s.client.Get(ctx, keys[1])
		if err != nil {
			return err
		}
		if got == nil {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	gotKeys, gotValues, err := s.client.Scan(ctx, keys[0], rangeEnd("expired"), 2)
	if err := check.First(err,
		check.All("scanned keys", [][]byte{keys[0], keys[2]}, gotKeys),
		check.All("scanned values", [][]byte{values[0], values[2]}, gotValues)); err != nil {
		return err
	}
	backwards, _, err := s.client.ReverseScan(ctx, rangeEnd("expired"), keys[0], 2)
	if err := check.First(err, check.All("scanned backwards", [][]byte{keys[2], keys[0]}, backwards)); err != nil {
		return err
	}
	sum, err := s.client.Checksum(ctx, keys[0], rangeEnd("expired"))
	if err := check.First(err, check.Equal("keys in the checksum", 2, sum.TotalKvs)); err != nil {
		return err
	}
	atomic := s.client.SetAtomicForCAS(true)
	defer s.client.SetAtomicForCAS(false)
	previous, swapped, err := atomic.CompareAndSwap(ctx, keys[1], nil, value(9))
	if err == nil && (previous != nil || !swapped) {
		err = errors.New("compare-and-swap found a value that has expired")
	}
	return check.First(err, s.expectNoTTL(ctx, key("expired", 9)), s.expectValue(ctx, keys[1], value(9)))
}
