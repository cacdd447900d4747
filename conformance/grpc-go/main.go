// Command grpc-go is the reference for conformance/test/grpc-wire. It answers each line of its input with one line:
//
//	start [keepalive]  starts a server, and prints its port
//	drain              begins a graceful shutdown of that server
//	stop               stops it at once
//	decode HEX         prints the fields of an HPACK header block as a JSON object
package main

import (
	"bufio"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"time"

	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc"
	_ "google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/keepalive"
)

func main() {
	var server *grpc.Server
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		command, argument, _ := strings.Cut(lines.Text(), " ")
		var reply any = "done"
		switch command {
		case "start":
			server, reply = start(argument == "keepalive")
		case "drain":
			go server.GracefulStop()
		case "stop":
			go server.Stop()
		case "decode":
			reply = decode(argument)
		default:
			log.Fatalf("unknown command %q", command)
		}
		fmt.Println(reply)
	}
}

func start(sendsPings bool) (*grpc.Server, int) {
	options := []grpc.ServerOption{
		grpc.ForceServerCodec(textCodec{}),
		grpc.MaxRecvMsgSize(1000),
		grpc.MaxConcurrentStreams(2),
		// A fixed window turns off the pings that estimate the bandwidth.
		grpc.StaticStreamWindowSize(1 << 20),
	}
	if sendsPings {
		options = append(options, grpc.KeepaliveParams(keepalive.ServerParameters{Time: time.Second, Timeout: time.Second}))
	}
	server := grpc.NewServer(options...)
	server.RegisterService(newService(), nil)
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go server.Serve(listener)
	return server, listener.Addr().(*net.TCPAddr).Port
}

func decode(block string) string {
	fields := map[string]string{}
	for _, field := range must(hpack.NewDecoder(4096, nil).DecodeFull(must(hex.DecodeString(block)))) {
		fields[field.Name] = field.Value
	}
	return string(must(json.Marshal(fields)))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
