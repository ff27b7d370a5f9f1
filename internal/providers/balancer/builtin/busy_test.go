package builtin

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

type fixedReports []providers.NodeReport

func (r fixedReports) Reports(string) []providers.NodeReport { return r }

func (fixedReports) Changed() <-chan struct{} { return nil }

func TestAnInstanceIsBusyForAMinuteAfterAGoodResponseToAnyNode(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		good := map[string]uint64{"i-1": 7}
		nodes := fixedReports{{Reachable: true}, {Reachable: true, Queues: map[string]providers.Queue{"web": {Good: good}}}}
		b := NewBalancer(map[string]PoolConfig{"web": {}}, nodes, nil)
		want := func(after time.Duration, isBusy bool, when string) {
			time.Sleep(after)
			if b.IsBusy("web", "i-1") != isBusy {
				t.Errorf("%s, busy is %t", when, !isBusy)
			}
		}
		want(0, false, "without requests")
		nodes[0].Busy = []string{"i-1"}
		want(time.Hour, true, "with its first request in an hour")
		good["i-1"] = 1 // its node has restarted
		want(50*time.Second, true, "after a first response to a node")
		good["i-1"]++
		want(50*time.Second, true, "after a response to another node")
		want(50*time.Second, true, "50 s later")
		nodes[1].Busy = []string{"i-1"}
		good["i-2"]++
		want(11*time.Second, false, "after a minute, though another node has just sent a request")
	})
}

// reportOf returns what the leader holds of a pool whose target i-1 has been changed.
func reportOf(config PoolConfig, change func(*target)) providers.NodeReport {
	p := newPool(web, config, poolMetrics{}, &bell{})
	given := providers.Target{Instance: "i-1", Address: "192.0.2.1", Port: 80, Group: "g"}
	p.set(1, []providers.Target{given})
	only := p.find(keyOf(given))
	only.admitted.Store(true)
	change(only)
	return p.report().By("n1", true)
}

func TestAnInstanceIsBusyUntilItsResponseIsComplete(t *testing.T) {
	streams := func(only *target) { only.open.Add(1) }
	for name, c := range map[string]struct {
		mode   Mode
		change func(*target)
		isBusy bool
	}{
		"it is idle":          {ModeHTTP, func(*target) {}, false},
		"its client has left": {ModeHTTP, func(only *target) { only.gate.enter() }, true},
		"it sends a body":     {ModeHTTP, streams, true},
		"it has a connection": {ModeTCP, streams, false},
	} {
		nodes := fixedReports{reportOf(PoolConfig{Mode: c.mode}, c.change)}
		if NewBalancer(map[string]PoolConfig{web: {}}, nodes, nil).IsBusy(web, "i-1") != c.isBusy {
			t.Errorf("%s, and busy is %t", name, !c.isBusy)
		}
	}
}

func TestALeaderOfAnEarlierReleaseDoesNotExcuseAHang(t *testing.T) {
	report := reportOf(PoolConfig{}, func(only *target) { only.enter(0, false) })
	if len(report.Busy) > 0 {
		t.Errorf("it would excuse %v without a time limit", report.Busy)
	}
}

func TestOnlyAResponseOfItsOwnGivesAHungInstanceAnotherMinute(t *testing.T) {
	for name, change := range map[string]func(*providers.NodeReport){
		"another group loses its instances": func(r *providers.NodeReport) { r.Queues["api"] = providers.Queue{Completed: 9} },
		"a sleeping group is deleted":       func(r *providers.NodeReport) { delete(r.Queues, "asleep") },
		"a node is unreachable":             func(r *providers.NodeReport) { r.Reachable = false },
		"a node restarts":                   func(r *providers.NodeReport) { r.Queues = nil },
	} {
		bubble.Test(t, func(t *testing.T) {
			nodes := fixedReports{
				{Node: "n1", Reachable: true, Working: []string{"i-1"}},
				{Node: "n2", Reachable: true, Queues: map[string]providers.Queue{
					"web":    {Completed: 7, Good: map[string]uint64{"i-1": 7}},
					"api":    {Completed: 9, Good: map[string]uint64{"i-2": 9}},
					"asleep": {Completed: 3},
				}},
			}
			b := NewBalancer(map[string]PoolConfig{web: {}}, nodes, nil)
			b.IsBusy(web, "i-1")
			time.Sleep(providers.LongestWork)
			change(&nodes[1])
			if b.IsBusy(web, "i-1") {
				t.Errorf("%s, and the instance counts as busy again", name)
			}
		})
	}
}
