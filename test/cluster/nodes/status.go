package nodes

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"
)

// Status is the response to GET /v1/cluster.
type Status struct {
	ClusterID string `json:"clusterId"`
	Leader    string `json:"leader"`
	Term      string `json:"term"`
	Nodes     []struct {
		ID           string `json:"id"`
		Role         string `json:"role"`
		Health       string `json:"health"`
		AppliedIndex string `json:"appliedIndex"`
	} `json:"nodes"`
}

var client = &http.Client{Timeout: 2 * time.Second}

// caller returns the client for the node's HTTP listener, and the scheme.
func (n *Node) caller() (*http.Client, string) {
	if n.options.TLS == nil {
		return client, "http://"
	}
	return &http.Client{Timeout: client.Timeout, Transport: n.secure}, "https://"
}

// Get reads a REST path of the node and decodes the response into answer. If answer is nil,
// the body is dropped.
func (n *Node) Get(ctx context.Context, path string, answer any) error {
	return n.GetWithin(ctx, client.Timeout, path, answer)
}

// GetWithin is Get with another timeout, for large responses on a busy machine.
func (n *Node) GetWithin(ctx context.Context, timeout time.Duration, path string, answer any) error {
	shared, scheme := n.caller()
	client := http.Client{Timeout: timeout, Transport: shared.Transport}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+n.HTTP+path, nil)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s: %s", path, response.Status, bytes.TrimSpace(body))
	}
	if answer == nil {
		return nil
	}
	return json.Unmarshal(body, answer)
}

// WaitReady waits until every running node is ready.
func (c *Cluster) WaitReady(ctx context.Context) error {
	for _, n := range c.Nodes {
		if !n.Running() {
			continue
		}
		if err := n.WaitReady(ctx); err != nil {
			return err
		}
	}
	return nil
}

// WaitReady waits until GET /readyz returns status 200.
func (n *Node) WaitReady(ctx context.Context) error {
	for {
		err := n.Get(ctx, "/readyz", nil)
		if err == nil {
			return nil
		}
		if !n.Running() {
			return fmt.Errorf("%s has ended; its log is %s", n.ID, n.LogFile())
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready: %w", n.ID, err)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// Leader waits until a running node reports itself as the leader, and returns it.
func (c *Cluster) Leader(ctx context.Context) (*Node, error) {
	for {
		for _, n := range c.Nodes {
			if !n.Running() {
				continue
			}
			var status Status
			if n.Get(ctx, "/v1/cluster", &status) == nil && status.Leader == n.ID {
				return n, nil
			}
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("no leader: %w", ctx.Err())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// Followers returns the running nodes other than leader.
func (c *Cluster) Followers(leader *Node) []*Node {
	var followers []*Node
	for _, n := range c.Nodes {
		if n != leader && n.Running() {
			followers = append(followers, n)
		}
	}
	return followers
}
