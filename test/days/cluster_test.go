package days

import (
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/upkeep"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// servers are three nodes that share a log. The test elects their leader.
type servers struct {
	log      *rpctest.Cluster
	nodes    []*node
	leader   *node // nil: none leads
	term     atomic.Uint64
	endTerm  func()
	lostTime time.Time // of the last leader
	token    string    // of the administrator
}

// pollOffset keeps the scheduler's polls apart from the ticks, since the order within one instant is random.
const pollOffset = 3 * time.Second

func (d *days) startCluster() {
	d.log = rpctest.StartInBubble(d.t, 3, d.addNode)
	d.log.Do(func(tx *fsm.Tx) error {
		tx.RaiseStateLevel(fsm.StateLevel, "test")
		return nil
	})
	d.elect()
	d.t.Cleanup(func() { d.endTerm() })
	token, err := callAs(d, bootstrapSecret, pb.NewTokenServiceClient(d).BootstrapToken, &pb.BootstrapTokenRequest{})
	d.must(err)
	d.token = token.GetToken()
	call(d, pb.NewTokenServiceClient(d).RotateInstanceKey, &pb.RotateInstanceKeyRequest{})
}

// keepCluster ends the downtime of nodes, and elects a leader if a majority runs without one.
func (d *days) keepCluster() {
	running := 0
	for _, n := range d.nodes {
		if !isAhead(d.downUntil) {
			n.isDown.Store(false)
		}
		if !n.isDown.Load() {
			running++
		}
	}
	if d.leader == nil && running > len(d.nodes)/2 {
		d.elect()
	}
}

// successor returns the node whose turn it is to lead.
func (s *servers) successor() *node { return s.nodes[s.term.Load()%uint64(len(s.nodes))] }

// elect begins a term. Like any new leader, it first postpones the deadlines that do not run without one.
func (d *days) elect() {
	d.unlocked(func() { time.Sleep(pollOffset) })
	d.leader = d.successor()
	d.term.Add(1)
	d.log.Lead(d.leader.Node)
	d.log.Do(func(tx *fsm.Tx) error {
		for postpone := range upkeep.PostponeWaits(d.leader.View().Reader, time.Since(d.lostTime)) {
			postpone(tx)
		}
		return nil
	})
	d.logf("%s leads", d.leader.ID)
	d.unlocked(func() { d.endTerm = d.leader.lead(d.t) })
}

// dropLeader ends a term abruptly: the leader writes nothing more.
func (d *days) dropLeader(downtime time.Duration) {
	d.log.Lead(nil)
	d.leader.isDown.Store(true)
	d.leader = nil
	d.lostTime = time.Now()
	d.downUntil = d.lostTime.Add(downtime)
	d.unlocked(d.endTerm)
}
