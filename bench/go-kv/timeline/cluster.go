package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/log"
	"github.com/tikv/client-go/v2/config/retry"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/rawkv"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/tikvrpc"
)

// regionBoundary separates the keys that are read (below it) from the keys that are written.
const regionBoundary = "w"

const readKeys = 100

// retryBackoff is the delay before retrying a request after a region error.
const retryBackoff = 20 * time.Millisecond

func readKey(index int) []byte  { return fmt.Appendf(nil, "r%09d", index) }
func writeKey(index int) []byte { return fmt.Appendf(nil, "w%09d", index) }

// errServerBusy means that the store is busy and rejects writes for now.
var errServerBusy = errors.New("the server is busy")

// cluster sends individual requests. client-go would back off and retry when a store is busy, which would hide the
// rejections.
type cluster struct {
	raw     *rawkv.Client
	rpc     tikv.Client
	locate  func(ctx context.Context, key []byte) (*route, error)
	timeout time.Duration
	failure atomic.Value
}

// route is the location of a region's leader.
type route struct {
	address string
	context kvrpcpb.Context
	// onRegionError updates the region cache after a region error.
	onRegionError func(*errorpb.Error)
}

func connect(ctx context.Context, address string, timeout time.Duration) (*cluster, error) {
	logger, properties, err := log.InitLogger(&log.Config{Level: "fatal"})
	if err != nil {
		return nil, err
	}
	log.ReplaceGlobals(logger, properties)
	raw, err := rawkv.NewClientWithOpts(ctx, []string{address})
	if err != nil {
		return nil, err
	}
	regions := tikv.NewRegionCache(raw.GetPDClient())
	locate := func(ctx context.Context, key []byte) (*route, error) {
		backoff := retry.NewBackoffer(ctx, int(timeout.Milliseconds()))
		location, err := regions.LocateKey(backoff, key)
		if err != nil {
			return nil, err
		}
		id := location.Region
		found, err := regions.GetTiKVRPCContext(backoff, id, kv.ReplicaReadLeader, 0)
		if err != nil || found == nil {
			return nil, err
		}
		return &route{
			address: found.Addr,
			context: kvrpcpb.Context{RegionId: found.Meta.Id, RegionEpoch: found.Meta.RegionEpoch, Peer: found.Peer},
			onRegionError: func(regionError *errorpb.Error) {
				if leader := regionError.GetNotLeader().GetLeader(); leader != nil {
					regions.UpdateLeader(id, leader, found.AccessIdx)
				} else {
					regions.InvalidateCachedRegion(id)
				}
			},
		}, nil
	}
	return &cluster{raw: raw, rpc: tikv.NewRPCClient(), locate: locate, timeout: timeout}, nil
}

func (c *cluster) close() {
	c.rpc.Close()
	c.raw.Close()
}

func (c *cluster) put(ctx context.Context, key, value []byte) error {
	resp, err := c.send(ctx, key, tikvrpc.CmdRawPut, &kvrpcpb.RawPutRequest{Key: key, Value: value})
	if err != nil {
		return err
	}
	if message := resp.(*kvrpcpb.RawPutResponse).Error; message != "" {
		return errors.New(message)
	}
	return nil
}

func (c *cluster) get(ctx context.Context, key []byte) error {
	resp, err := c.send(ctx, key, tikvrpc.CmdRawGet, &kvrpcpb.RawGetRequest{Key: key})
	if err != nil {
		return err
	}
	if found := resp.(*kvrpcpb.RawGetResponse); found.Error != "" || found.NotFound {
		return fmt.Errorf("%s is not found: %s", key, found.Error)
	}
	return nil
}

// send finds the leader and sends the request, retrying after leader changes until the timeout.
func (c *cluster) send(ctx context.Context, key []byte, command tikvrpc.CmdType, body any) (any, error) {
	end := time.Now().Add(c.timeout)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	for {
		resp, err := c.sendOnce(ctx, key, command, body)
		if err == nil || errors.Is(err, errServerBusy) {
			return resp, err
		}
		c.failure.Store(fmt.Errorf("%w", err))
		if time.Until(end) < retryBackoff {
			return nil, err
		}
		time.Sleep(retryBackoff)
	}
}

func (c *cluster) sendOnce(ctx context.Context, key []byte, command tikvrpc.CmdType, body any) (any, error) {
	to, err := c.locate(ctx, key)
	if err != nil {
		return nil, err
	}
	if to == nil {
		return nil, errors.New("the region has changed")
	}
	request := tikvrpc.NewRequest(command, body, to.context)
	request.StoreTp = tikvrpc.TiKV
	resp, err := c.rpc.SendRequest(ctx, to.address, request, c.timeout)
	if err != nil {
		to.onRegionError(nil)
		return nil, err
	}
	regionError, err := resp.GetRegionError()
	if err != nil {
		return nil, err
	}
	if regionError.GetServerIsBusy() != nil {
		return nil, errServerBusy
	}
	if regionError != nil {
		to.onRegionError(regionError)
		return nil, errors.New(regionError.String())
	}
	return resp.Resp, nil
}

// prepareReads splits the read keys into their own region, and writes them.
func (c *cluster) prepareReads(ctx context.Context) error {
	for {
		reads, err := c.raw.GetPDClient().GetRegion(ctx, readKey(0))
		if err != nil {
			return err
		}
		if string(reads.Meta.EndKey) == regionBoundary {
			break
		}
		if _, err := c.raw.GetPDClient().SplitRegions(ctx, [][]byte{[]byte(regionBoundary)}); err != nil {
			return err
		}
		time.Sleep(retryBackoff)
	}
	for index := range readKeys {
		if err := c.raw.Put(ctx, readKey(index), []byte("value")); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) lastFailure() error {
	failure, _ := c.failure.Load().(error)
	return failure
}
