// Package command is the command line that the programs on both revisions of client-go share.
package command

import (
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/config"
	"go.uber.org/zap"
	"stratakv/conformance/go-suite/bank"
	"stratakv/conformance/go-suite/counters"
	"stratakv/conformance/go-suite/filesystem"
	"stratakv/conformance/go-suite/isolation"
	"stratakv/conformance/go-suite/journal"
	"stratakv/conformance/go-suite/probe"
	"stratakv/conformance/go-suite/rawapi"
	"stratakv/conformance/go-suite/revision"
	"stratakv/conformance/go-suite/txnapi"
	"stratakv/conformance/go-suite/ycsbtable"
)

const usage = `usage: PROGRAM COMMAND --pd HOST:PORT [flags]
  raw              every method of the raw API
  txn              optimistic transactions, scans, what dead clients leave behind
  pessimistic      pessimistic transactions: locks, waits, deadlocks
  isolation        three applications in one cluster of API V2, each with its own keys
  probe            read and write one key, and print what was allowed
  leader-change    what happens to pessimistic locks when the leader changes
  stale-reads      older data, read from any replica
  bank             money moves between contended accounts, and leaders change every second
  counters         two processes increment shared counters; nothing may be lost
  counters-worker  one of these processes
  large-scans      eight concurrent scans, each of all records in one page
  contention       one-phase commits and reads of one key
  verify           scan go-ycsb's table: count and contents
  journal-write    write until SIGTERM, and keep a journal of what was acknowledged
  journal-check    find every acknowledged write
  operations       run the requests of a chaos run from standard input
TLS_CA, TLS_CERT and TLS_KEY in the environment turn on TLS.`

// Main runs the command in os.Args and exits.
func Main(rev revision.Revision) {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, usage)
		os.Exit(2)
	}
	flags := flag.NewFlagSet(os.Args[1], flag.ExitOnError)
	pd := flags.String("pd", "127.0.0.1:2379", "address of PD")
	version := flags.String("api", "v1", "the server's API version: v1, v1ttl or v2; for raw, txn, pessimistic and verify")
	keyspace := flags.String("keyspace", "", "keyspace name in API V2 (default DEFAULT)")
	mode := flags.String("mode", "raw", "raw or txn; for counters-worker, how to increment")
	seconds := flags.Int("seconds", 5, "how long each increment mode lasts, or how long the bank workload runs")
	seed := flags.Int64("seed", 1, "seed for a worker's random choices")
	worker := flags.String("other-worker", "", "the second process of counters; by default this program again")
	journalPath := flags.String("journal", "", "the file of acknowledged writes")
	callers := flags.Int("callers", 16, "number of concurrent writers")
	var shape ycsbtable.Shape
	flags.StringVar(&shape.Table, "table", "usertable", "go-ycsb's table")
	flags.IntVar(&shape.RecordCount, "records", 1000, "how many records were loaded")
	flags.IntVar(&shape.FieldCount, "fields", 10, "fields in a record")
	flags.IntVar(&shape.FieldBytes, "field-bytes", 100, "length of each field")
	forwarding := flags.Bool("enable-forwarding", false, "reach an unreachable leader through another store")
	unary := flags.Bool("unary", false, "send unary calls instead of BatchCommands")
	quiet := flags.Bool("quiet", true, "do not show the client's own log")
	if err := flags.Parse(os.Args[2:]); err != nil {
		os.Exit(2)
	}
	if *quiet {
		log.ReplaceGlobals(zap.NewNop(), &log.ZapProperties{Level: zap.NewAtomicLevel()})
	}
	config.UpdateGlobal(func(conf *config.Config) {
		conf.EnableForwarding = *forwarding
		conf.Security = config.NewSecurity(os.Getenv("TLS_CA"), os.Getenv("TLS_CERT"), os.Getenv("TLS_KEY"), nil)
		if *unary {
			conf.TiKVClient.MaxBatchSize = 0
		}
	})

	api, err := revision.ParseAPI(*version, *keyspace)
	orExit(err)

	switch os.Args[1] {
	case "raw":
		os.Exit(rawapi.Run(*pd, api, rev))
	case "txn":
		os.Exit(txnapi.Run(*pd, api, rev))
	case "pessimistic":
		os.Exit(txnapi.RunPessimistic(*pd, api, rev))
	case "isolation":
		os.Exit(isolation.Run(*pd, api, rev))
	case "probe":
		probe.Run(*pd, *mode, api, rev)
	case "leader-change":
		os.Exit(txnapi.RunLeaderChange(*pd, rev))
	case "stale-reads":
		os.Exit(txnapi.RunStaleReads(*pd, rev))
	case "bank":
		os.Exit(bank.Run(*pd, *seconds, *seed, rev))
	case "counters":
		self, err := os.Executable()
		orExit(err)
		if *worker == "" {
			*worker = self
		}
		os.Exit(counters.Run(counters.Options{PD: *pd, Workers: []string{self, *worker}, Seconds: *seconds}, rev))
	case "counters-worker":
		orExit(counters.Work(*pd, *mode, *seconds, *seed, rev))
	case "large-scans":
		os.Exit(filesystem.RunScans(*pd, *mode, shape.RecordCount, shape.FieldBytes, api, rev))
	case "contention":
		os.Exit(filesystem.RunContention(*pd, shape.RecordCount, api, rev))
	case "verify":
		os.Exit(ycsbtable.Run(*pd, *mode, api, rev, shape))
	case "journal-write":
		orExit(journal.Write(*pd, *mode, *journalPath, *callers))
	case "journal-check":
		os.Exit(journal.Check(*pd, *mode, *journalPath))
	case "operations":
		orExit(serveOperations(*pd, api, rev))
	default:
		fmt.Fprintf(os.Stderr, "unknown command %q\n%s\n", os.Args[1], usage)
		os.Exit(2)
	}
}

func serveOperations(pd string, api revision.API, rev revision.Revision) error {
	if rev.ServeOperations == nil {
		return fmt.Errorf("%s cannot take part in a chaos run", rev.Name)
	}
	raw, err := rev.ConnectRaw(context.Background(), pd, api)
	if err != nil {
		return err
	}
	txn, err := rev.ConnectTxn(pd, api)
	if err != nil {
		return err
	}
	return rev.ServeOperations(raw, txn)
}

func orExit(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
