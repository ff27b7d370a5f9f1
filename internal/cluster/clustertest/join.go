package clustertest

import (
	"context"
	"errors"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/fsm"
)

// Join starts a new member, which waits until it is added to the cluster. It has the
// data in the storage; nil: none. It works only for nodes in memory.
func (c *Cluster) Join(storage *cluster.Storage) *Member {
	c.t.Helper()
	if storage == nil {
		storage = cluster.MemoryStorage()
	}
	m := &Member{ID: fmt.Sprintf("n%d", len(c.Members)+1), Storage: storage, joins: true}
	m.Address = m.ID + ":7490"
	c.Members = append(c.Members, m)
	c.Start(m)
	return m
}

// addresses returns the Raft addresses of the nodes, as the first member knows them.
func (c *Cluster) addresses(context.Context) (map[string]string, error) {
	nodes := map[string]string{}
	for _, row := range c.first.Load().Status().Nodes {
		nodes[row.ID] = row.RaftAddress
	}
	if len(nodes) == 0 {
		return nil, errors.New("the first node does not know the cluster")
	}
	return nodes, nil
}

// Autopilot returns a function that changes the cluster's settings.
func Autopilot(settings autoscaling.Autopilot) func(*fsm.Tx) error {
	return func(tx *fsm.Tx) error {
		changed := *tx.Cluster()
		changed.Autopilot = &settings
		tx.PutCluster(&changed)
		return nil
	}
}
