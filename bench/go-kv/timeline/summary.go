package main

import (
	"slices"
	"time"
)

// summary is the output.
type summary struct {
	// StartedAt is the start of the first second, as Unix time in milliseconds.
	StartedAt int64    `json:"startedAt"`
	Seconds   []second `json:"seconds"`
	// Written, Rejected (ServerIsBusy) and Failed count the writes that completed during the measurement.
	Written  int `json:"written"`
	Rejected int `json:"rejected"`
	Failed   int `json:"failed"`
	// Latencies cover the writes scheduled during the measurement, from their scheduled start. Rejected writes are
	// excluded. A failed write counts with the time until it failed.
	P99Ms  float64 `json:"p99Ms"`
	P999Ms float64 `json:"p999Ms"`
	// LongestGapMs is the longest time in which no write succeeded.
	LongestGapMs float64 `json:"longestGapMs"`
	ReadP99Ms    float64 `json:"readP99Ms"`
	FailedReads  int     `json:"failedReads"`
}

type second struct {
	// Written and Rejected count the writes that completed in this second.
	Written  int `json:"written"`
	Rejected int `json:"rejected"`
	// P99Ms is the latency of the writes that were scheduled in this second, or 0 if all were rejected.
	P99Ms float64 `json:"p99Ms"`
}

func summarize(writes, reads []request, begin time.Time, duration time.Duration) summary {
	result := summary{StartedAt: begin.UnixMilli(), Seconds: make([]second, int(duration.Seconds()))}
	latencies := make([][]time.Duration, len(result.Seconds))
	var successes []time.Time
	for _, write := range writes {
		if at, ok := secondOf(write.due, begin, len(latencies)); ok && write.outcome != rejected {
			latencies[at] = append(latencies[at], write.ended.Sub(write.due))
		}
		at, ok := secondOf(write.ended, begin, len(latencies))
		if !ok {
			continue
		}
		switch write.outcome {
		case succeeded:
			result.Written++
			result.Seconds[at].Written++
			successes = append(successes, write.ended)
		case rejected:
			result.Rejected++
			result.Seconds[at].Rejected++
		case failed:
			result.Failed++
		}
	}
	for at := range latencies {
		result.Seconds[at].P99Ms = quantile(latencies[at], 0.99)
	}
	all := slices.Concat(latencies...)
	result.P99Ms, result.P999Ms = quantile(all, 0.99), quantile(all, 0.999)

	successes = append(successes, begin, begin.Add(duration))
	slices.SortFunc(successes, time.Time.Compare)
	for at := 1; at < len(successes); at++ {
		result.LongestGapMs = max(result.LongestGapMs, milliseconds(successes[at].Sub(successes[at-1])))
	}

	var readTimes []time.Duration
	for _, read := range reads {
		if _, ok := secondOf(read.due, begin, len(latencies)); !ok {
			continue
		}
		readTimes = append(readTimes, read.ended.Sub(read.due))
		if read.outcome != succeeded {
			result.FailedReads++
		}
	}
	result.ReadP99Ms = quantile(readTimes, 0.99)
	return result
}

func secondOf(t, begin time.Time, count int) (int, bool) {
	since := t.Sub(begin)
	return int(since / time.Second), since >= 0 && int(since/time.Second) < count
}

// quantile sorts times in place and returns a quantile in milliseconds, or 0 if times is empty.
func quantile(times []time.Duration, fraction float64) float64 {
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	return milliseconds(times[int(float64(len(times))*fraction)])
}

func milliseconds(d time.Duration) float64 {
	return float64(d.Microseconds()) / 1000
}
