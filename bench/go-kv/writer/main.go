// Command writer executes requests from standard input concurrently, through client-go or etcd's client. The caller
// decides when to send them, and measures and retries them.
//
// A request is the line "ID put KEY" or "ID count KEY...". A put stores the key as its own value, and count returns how
// many of the keys have that value. The response is the line "ID ok COUNT" or "ID error MESSAGE".
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
)

const maxLineBytes = 1 << 20

type client interface {
	put(ctx context.Context, key string) error
	count(ctx context.Context, keys []string) (int, error)
}

func main() {
	name := flag.String("client", "", "client-go or etcd")
	addresses := flag.String("addresses", "", "host:port of each member of PD or etcd, separated by commas")
	attemptTimeout := flag.Duration("attempt-timeout", 0, "timeout of one put to etcd")
	flag.Parse()

	var c client
	var err error
	if endpoints := strings.Split(*addresses, ","); *name == "etcd" {
		c, err = connectEtcd(endpoints, *attemptTimeout)
	} else {
		c, err = connectTiKV(endpoints)
	}
	if err == nil {
		err = serve(c)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "writer:", err)
		os.Exit(1)
	}
}

func serve(c client) error {
	input := bufio.NewScanner(os.Stdin)
	input.Buffer(nil, maxLineBytes)
	for input.Scan() {
		words := strings.Fields(input.Text())
		go func() {
			if count, err := execute(c, words[1], words[2:]); err != nil {
				fmt.Printf("%s error %q\n", words[0], err.Error())
			} else {
				fmt.Printf("%s ok %d\n", words[0], count)
			}
		}()
	}
	return input.Err()
}

func execute(c client, operation string, keys []string) (int, error) {
	if operation == "put" {
		return 1, c.put(context.Background(), keys[0])
	}
	return c.count(context.Background(), keys)
}
