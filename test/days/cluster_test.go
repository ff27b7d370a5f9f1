package days

import (
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// servers are three nodes that share a log. The test elects their leader.
type servers struct {
	log       *rpctest.Cluster
	nodes     []*node
	leader    *node // nil: none leads
	term      atomic.Uint64
	endTerm   func()
	lostTime  time.Time // of the last leader
	downUntil time.Time // killed nodes start again then
	token     string    // of the administrator
}

// pollOffset keeps the scheduler's polls apart from the ticks, since the order within one instant is random.
const pollOffset = 3 * time.Second

func (s *simulation) startCluster(equip equipment) {
	s.log = rpctest.StartInBubble(s.t, 3, func(config *rpctest.Config) { s.addNode(config, equip) })
	s.log.Do(func(tx *fsm.Tx) error {
		tx.RaiseStateLevel(fsm.StateLevel, "test")
		return nil
	})
	s.elect()
	s.t.Cleanup(func() { s.endTerm() })
	token, err := callAs(s, bootstrapSecret, pb.NewTokenServiceClient(s).BootstrapToken, &pb.BootstrapTokenRequest{})
	s.must(err)
	s.token = token.GetToken()
	call(s, pb.NewTokenServiceClient(s).RotateInstanceKey, &pb.RotateInstanceKeyRequest{})
}

// keepCluster ends the downtime of nodes, and elects a leader if a majority runs without one.
func (s *simulation) keepCluster() {
	running := 0
	for _, n := range s.nodes {
		if !isAhead(s.downUntil) {
			n.isDown.Store(false)
		}
		if !n.isDown.Load() {
			running++
		}
	}
	if s.leader == nil && running > len(s.nodes)/2 {
		s.elect()
	}
}

// successor returns the node whose turn it is to lead.
func (s *servers) successor() *node { return s.nodes[s.term.Load()%uint64(len(s.nodes))] }

// elect begins a term. Like any new leader, it first postpones the deadlines that do not run without one.
func (s *simulation) elect() {
	s.unlocked(func() { time.Sleep(pollOffset) })
	s.leader = s.successor()
	s.term.Add(1)
	s.log.Lead(s.leader.Node)
	s.log.Do(func(tx *fsm.Tx) error {
		for postpone := range upkeep.PostponeWaits(s.leader.View().Reader, time.Since(s.lostTime)) {
			postpone(tx)
		}
		return nil
	})
	s.logf("%s leads", s.leader.ID)
	s.unlocked(func() { s.endTerm = s.leader.lead(s.t) })
}

// dropLeader ends a term abruptly: the leader writes nothing more.
func (s *simulation) dropLeader(downtime time.Duration) {
	s.log.Lead(nil)
	s.leader.isDown.Store(true)
	s.leader = nil
	s.lostTime = time.Now()
	s.downUntil = s.lostTime.Add(downtime)
	s.unlocked(s.endTerm)
}
