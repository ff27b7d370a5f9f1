package server

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/beat"
)

// watchLacks keeps up to date what this node would need as the leader and does not have.
func (n *Node) watchLacks(ctx context.Context) error {
	for { // ends with ctx
		n.lacking.Store(n.findLacks())
		select {
		case <-ctx.Done():
			return nil
		case <-beat.Next(time.Second):
		}
	}
}

func (n *Node) lacks() []string {
	lacks, _ := n.lacking.Load().([]string)
	return lacks
}

func (n *Node) findLacks() []string {
	v, lacks := n.cluster.View(), map[string]bool{}
	keys := n.keys.IDs()
	for s := range v.Secrets("") {
		if !slices.Contains(keys, s.KeyID) {
			lacks["master key "+s.KeyID] = true
		}
	}
	for _, id := range v.MasterKeysInUse() {
		if !slices.Contains(keys, id) {
			lacks["master key "+id] = true
		}
	}
	if !slices.ContainsFunc(keys, n.cluster.MajorityHasKey) {
		lacks["the master key that most voters have"] = true
	}
	if providersDiffer(v) { // otherwise all nodes lack the same, and the groups need not be read
		n.outside.addMissing(v, lacks)
	}
	if n.config.Audit.Required && n.audit.Problem() != "" {
		lacks["a writable audit log"] = true
	}
	return slices.Sorted(maps.Keys(lacks))
}

func providersDiffer(v fsm.View) bool {
	digests := map[string]bool{}
	for node := range v.Nodes() {
		if !node.GivesUpVote() {
			digests[node.ProvidersDigest] = true
		}
	}
	return len(digests) > 1
}

// addMissing adds the providers that groups use and this node does not have.
func (o *outside) addMissing(v fsm.View, lacks map[string]bool) {
	for g := range v.Groups("") {
		if name := assess.ProviderOf(v.Reader, g); name != "" && o.compute[name] == nil {
			lacks["compute provider "+name] = true
		}
		for _, b := range g.Balancers {
			if o.balancers[b.Provider] == nil {
				lacks["balancer "+b.Provider] = true
			}
		}
		for _, l := range g.AccessLists {
			if o.accessLists[l.Provider] == nil {
				lacks["access list provider "+l.Provider] = true
			}
		}
	}
}
