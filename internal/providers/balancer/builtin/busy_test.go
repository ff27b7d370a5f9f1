package builtin

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/providers"
)

type fixedReports []providers.NodeReport

func (r fixedReports) Reports(string) []providers.NodeReport { return r }

func (fixedReports) Changed() <-chan struct{} { return nil }

func TestAnInstanceIsBusyForAMinuteAfterAGoodResponseToAnyNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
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
		good["i-1"]++
		want(50*time.Second, true, "after a response to another node")
		want(50*time.Second, true, "50 s later")
		nodes[1].Busy = []string{"i-1"}
		good["i-2"]++
		want(11*time.Second, false, "after a minute, though another node has just sent a request")
	})
}
