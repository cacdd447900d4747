package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/magiconair/properties"
	"github.com/pingcap/go-ycsb/pkg/measurement"
	"github.com/pingcap/go-ycsb/pkg/util"
	_ "github.com/pingcap/go-ycsb/pkg/workload"
	"github.com/pingcap/go-ycsb/pkg/ycsb"
)

// The core workloads of YCSB (Cooper et al., "Benchmarking Cloud Serving Systems with YCSB", table 2).
var ycsbWorkloads = map[string]map[string]string{
	"load": {},
	"a":    {"readproportion": "0.5", "updateproportion": "0.5"},
	"b":    {"readproportion": "0.95", "updateproportion": "0.05"},
	"c":    {"readproportion": "1"},
	"d":    {"readproportion": "0.95", "insertproportion": "0.05", "requestdistribution": "latest"},
	"e":    {"scanproportion": "0.95", "insertproportion": "0.05", "maxscanlength": "100"},
	"f":    {"readproportion": "0.5", "readmodifywriteproportion": "0.5"},
}

// ycsbRun runs a workload of go-ycsb. It replaces go-ycsb's own database drivers, which do different work: the TiKV
// driver reads a row before updating it and ignores missing rows, and the etcd driver stores JSON and fails every scan.
type ycsbRun struct {
	workload ycsb.Workload
	server   Server
	codec    *util.RowCodec
	isLoad   bool
	inserts  atomic.Int64
}

// newYcsbRun returns nil if the operation is not a YCSB workload.
func newYcsbRun(o options, server Server) (*ycsbRun, error) {
	name, isYcsb := strings.CutPrefix(o.operation, "ycsb-")
	mix, isKnown := ycsbWorkloads[name]
	if !isYcsb || !isKnown {
		return nil, nil
	}
	settings := properties.LoadMap(map[string]string{
		"recordcount":         strconv.Itoa(o.records),
		"requestdistribution": "zipfian",
		"readproportion":      "0",
		"updateproportion":    "0",
		"writeallfields":      "true",
	})
	settings.Merge(properties.LoadMap(mix))
	// go-ycsb's zipfian distribution includes its upper bound, which would be a record that was never loaded.
	settings.MustSet("insertcount", strconv.Itoa(o.records-1))
	measurement.InitMeasure(settings)
	workload, err := ycsb.GetWorkloadCreator("core").Create(settings)
	return &ycsbRun{workload: workload, server: server, codec: util.NewRowCodec(settings), isLoad: name == "load"}, err
}

func (y *ycsbRun) run(ctx context.Context, _ int, _ []byte) (int, error) {
	if y.isLoad {
		return 0, y.workload.DoInsert(ctx, y)
	}
	return 0, y.workload.DoTransaction(ctx, y)
}

func (y *ycsbRun) Read(ctx context.Context, _ string, key string, fields []string) (map[string][]byte, error) {
	row, err := y.server.Get(ctx, []byte(key))
	if err == nil && len(row) == 0 {
		err = fmt.Errorf("row %s not found", key)
	}
	if err != nil {
		return nil, err
	}
	return y.codec.Decode(row, fields)
}

func (y *ycsbRun) Scan(ctx context.Context, _ string, start string, count int, fields []string) ([]map[string][]byte, error) {
	rows, err := y.server.(Scanner).Scan(ctx, []byte(start), count)
	if err == nil && len(rows) == 0 {
		err = fmt.Errorf("no rows from %s on", start)
	}
	decoded := make([]map[string][]byte, len(rows))
	for at := 0; err == nil && at < len(rows); at++ {
		decoded[at], err = y.codec.Decode(rows[at], fields)
	}
	return decoded, err
}

func (y *ycsbRun) Update(ctx context.Context, _ string, key string, values map[string][]byte) error {
	row, err := y.codec.Encode(nil, values)
	if err != nil {
		return err
	}
	return y.server.Put(ctx, []byte(key), row)
}

func (y *ycsbRun) Insert(ctx context.Context, table string, key string, values map[string][]byte) error {
	y.inserts.Add(1)
	return y.Update(ctx, table, key, values)
}

func (y *ycsbRun) Delete(context.Context, string, string) error {
	return fmt.Errorf("the core workloads delete nothing")
}

func (y *ycsbRun) InitThread(ctx context.Context, _ int, _ int) context.Context { return ctx }
func (y *ycsbRun) CleanupThread(context.Context)                                {}
func (y *ycsbRun) Close() error                                                 { return nil }
