package journal

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
)

// Every overwriteEvery-th write of a caller overwrites an existing key instead of creating a new key.
const overwriteEvery = 4

// Write writes with the given number of callers until SIGTERM or SIGINT, and journals what was acknowledged.
func Write(pd, mode, path string, callers int) error {
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer cancel()
	target, err := open(pd, mode)
	if err != nil {
		return err
	}
	defer target.close()
	journal, err := createJournal(path)
	if err != nil {
		return err
	}
	defer journal.file.Close()
	var failures atomic.Int64
	var group sync.WaitGroup
	journalErrors := make(chan error, callers)
	for caller := range callers {
		group.Go(func() {
			if err := runCaller(ctx, caller, target, journal, &failures); err != nil {
				journalErrors <- err
				cancel()
			}
		})
	}
	group.Wait()
	close(journalErrors)
	if err := <-journalErrors; err != nil {
		return err
	}
	fmt.Printf("note writer: %d writes acknowledged, %d failed\n", journal.count, failures.Load())
	return nil
}

// runCaller returns an error only if writing the journal fails. Failed writes to the cluster are expected.
func runCaller(ctx context.Context, caller int, target store, journal *acknowledgements, failures *atomic.Int64) error {
	// A failed write has an unknown outcome and may still be applied later, so its key is never written again.
	latest := 0
	for number := 1; ctx.Err() == nil; number++ {
		key := fmt.Sprintf("%s%03d/%08d", uniquePrefix, caller, number)
		if number%overwriteEvery == 0 {
			key = fmt.Sprintf("%s%03d/%04d", latestPrefix, caller, latest)
		}
		if err := target.put(ctx, key, contentOf(key, number)); err != nil {
			if ctx.Err() == nil {
				failures.Add(1)
			}
			if number%overwriteEvery == 0 {
				latest++
			}
			continue
		}
		if err := journal.add(key, number); err != nil {
			return err
		}
	}
	return nil
}
