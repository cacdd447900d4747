// Package check runs named checks and prints one line each, in the form that the TypeScript runner reads:
//
//	pass NAME
//	fail NAME: reason
//	skip NAME: reason
package check

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"
)

// Timeout limits the duration of one check. It is far above what any check needs, and only turns a hang into a failure.
const Timeout = 90 * time.Second

// Skipped is returned by a check of an optional feature that the server does not support, after the required fallback
// has been verified.
type Skipped struct{ Reason string }

func (s Skipped) Error() string { return s.Reason }

// Runner runs the checks of one program and counts their outcomes.
type Runner struct {
	failed int
	passed int
}

// Run calls body with a context that expires after Timeout. A panic fails the check but does not end the program.
func (l *Runner) Run(name string, body func(ctx context.Context) error) {
	l.RunFor(name, Timeout, body)
}

// RunFor is like Run with a custom timeout, for long-running checks.
func (l *Runner) RunFor(name string, timeout time.Duration, body func(ctx context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		defer func() {
			if caught := recover(); caught != nil {
				ended <- fmt.Errorf("panic: %v\n%s", caught, debug.Stack())
			}
		}()
		ended <- body(ctx)
	}()
	var err error
	select {
	case err = <-ended:
	case <-time.After(timeout + 5*time.Second):
		// The client ignored its context: the goroutine is leaked and the program continues.
		err = fmt.Errorf("no response within %s", timeout)
	}
	if skipped, ok := errors.AsType[Skipped](err); ok {
		fmt.Printf("skip %s: %s\n", name, skipped.Reason)
		return
	}
	if err != nil {
		l.failed++
		fmt.Printf("fail %s: %s\n", name, oneLine(err))
		return
	}
	l.passed++
	fmt.Printf("pass %s\n", name)
}

// ExitCode is 0 when at least one check ran and none failed.
func (l *Runner) ExitCode() int {
	if l.failed > 0 || l.passed == 0 {
		return 1
	}
	return 0
}

// oneLine keeps a failure on the line that the runner reads.
func oneLine(err error) string {
	return strings.ReplaceAll(fmt.Sprintf("%v", err), "\n", " | ")
}
