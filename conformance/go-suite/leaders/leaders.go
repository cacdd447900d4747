// Package leaders transfers region leaders through PD's HTTP API, as pd-ctl does.
package leaders

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"
)

const pollInterval = 20 * time.Millisecond

// PDClient is an HTTP client for the PD at an address such as 127.0.0.1:2379.
type PDClient string

type peer struct {
	StoreID uint64 `json:"store_id"`
}

type region struct {
	ID     uint64 `json:"id"`
	Peers  []peer `json:"peers"`
	Leader peer   `json:"leader"`
}

// Leader returns the store that leads the first region, as last reported to PD.
func (d PDClient) Leader(ctx context.Context) (uint64, error) {
	first, err := d.firstRegion(ctx)
	return first.Leader.StoreID, err
}

// Transfer transfers the leader of the first region to its next peer, and waits until PD has seen the change.
func (d PDClient) Transfer(ctx context.Context) error {
	first, err := d.firstRegion(ctx)
	if err != nil {
		return err
	}
	target := first.Leader.StoreID
	for at, peer := range first.Peers {
		if peer.StoreID == first.Leader.StoreID {
			target = first.Peers[(at+1)%len(first.Peers)].StoreID
		}
	}
	operator, err := json.Marshal(map[string]any{"name": "transfer-leader", "region_id": first.ID, "to_store_id": target})
	if err != nil {
		return err
	}
	if _, err := d.request(ctx, http.MethodPost, "operators", operator); err != nil {
		return err
	}
	return d.wait(ctx, func(leader uint64) bool { return leader == target })
}

// WaitForLeaderChange waits until a store other than the given one leads the first region.
func (d PDClient) WaitForLeaderChange(ctx context.Context, store uint64) error {
	return d.wait(ctx, func(leader uint64) bool { return leader != 0 && leader != store })
}

func (d PDClient) wait(ctx context.Context, isExpected func(leader uint64) bool) error {
	for {
		leader, err := d.Leader(ctx)
		if err != nil || isExpected(leader) {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("store %d is still the leader: %w", leader, ctx.Err())
		case <-time.After(pollInterval):
		}
	}
}

func (d PDClient) firstRegion(ctx context.Context) (region, error) {
	resp, err := d.request(ctx, http.MethodGet, "regions", nil)
	if err != nil {
		return region{}, err
	}
	var all struct {
		Regions []region `json:"regions"`
	}
	if err := json.Unmarshal(resp, &all); err != nil {
		return region{}, err
	}
	if len(all.Regions) == 0 {
		return region{}, fmt.Errorf("no regions in %s", resp)
	}
	return all.Regions[0], nil
}

func (d PDClient) request(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, fmt.Sprintf("http://%s/pd/api/v1/%s", d, path), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	resp, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, path, response.Status, resp)
	}
	return resp, err
}
