// Runs the workloads of go-ycsb against a cluster: ycsb load|run NAME=VALUE..., with the properties that go-ycsb knows.
//
// go-ycsb's own command would also work, but it links the clients of twenty databases, which take longer to compile
// than all other Go programs here together.
package main

import (
	"context"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/magiconair/properties"
	_ "github.com/pingcap/go-ycsb/db/tikv"
	"github.com/pingcap/go-ycsb/pkg/client"
	"github.com/pingcap/go-ycsb/pkg/measurement"
	"github.com/pingcap/go-ycsb/pkg/prop"
	_ "github.com/pingcap/go-ycsb/pkg/workload"
	"github.com/pingcap/go-ycsb/pkg/ycsb"
)

func main() {
	if len(os.Args) < 2 || (os.Args[1] != "load" && os.Args[1] != "run") {
		log.Fatal("usage: ycsb load|run NAME=VALUE...")
	}
	settings := properties.NewProperties()
	for _, setting := range os.Args[2:] {
		name, value, found := strings.Cut(setting, "=")
		if !found {
			log.Fatalf("%q is not NAME=VALUE", setting)
		}
		set(settings, name, value)
	}
	set(settings, prop.Command, os.Args[1])
	// Workloads insert the rows of the table, or run transactions on them.
	set(settings, prop.DoTransactions, strconv.FormatBool(os.Args[1] == "run"))
	measurement.InitMeasure(settings)

	workload, err := ycsb.GetWorkloadCreator("core").Create(settings)
	if err != nil {
		log.Fatalf("cannot create the workload: %v", err)
	}
	db, err := ycsb.GetDBCreator("tikv").Create(settings)
	if err != nil {
		log.Fatalf("cannot connect: %v", err)
	}
	// The wrapper measures each operation.
	client.NewClient(settings, workload, client.DbWrapper{DB: db}).Run(context.Background())
	measurement.Output()
	if err := db.Close(); err != nil {
		log.Fatalf("cannot close the client: %v", err)
	}
}

func set(settings *properties.Properties, name, value string) {
	if _, _, err := settings.Set(name, value); err != nil {
		log.Fatalf("property %s: %v", name, err)
	}
}
