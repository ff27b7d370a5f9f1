package server

import (
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/core/upkeep"
)

// Recovery continues a cluster from the data of one node.
type Recovery struct{ *cluster.Recovery }

// OpenRecovery reads and locks the data directory of a stopped node. It changes nothing.
func OpenRecovery(dataDir string) (Recovery, error) {
	r, err := cluster.OpenRecovery(dataDir)
	return Recovery{r}, err
}

// Run makes the directory that of the only voter of a new lineage. The state is held until an administrator confirms it.
func (r Recovery) Run(peers map[string]string) error { return r.Recovery.Run(peers, upkeep.Recovered) }
