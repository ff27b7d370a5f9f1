package peer

import (
	"reflect"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"github.com/asctl/as/internal/autoscaling"
)

// Reports may change a hundred times a second, while a node writes much.
func TestReportsWakeOnlyTheirOwnWatchers(t *testing.T) {
	s := &Service{watchers: map[chan struct{}]news{}, received: map[string]received{}}
	nodes, _ := s.Watch()
	reports, _ := s.WatchReports()
	s.receive(hello{Record: autoscaling.Node{ID: "n2"}}, &ping{Shipped: true})
	if len(nodes) != 0 || len(reports) != 1 {
		t.Errorf("after a report: %d signals about nodes and %d about reports", len(nodes), len(reports))
	}
	<-reports
	s.notify(aboutNodes)
	if len(nodes) != 1 || len(reports) != 1 {
		t.Errorf("after a change of nodes: %d signals about nodes and %d about reports", len(nodes), len(reports))
	}
}

func TestNodesThatKnowNoGroupsReadAReport(t *testing.T) {
	report := Report{Pool: "edge/web", Requests: 3, Groups: map[string]GroupTraffic{"g": {Requests: 2}}}
	withQueues := report
	withQueues.Queues = map[string]Queue{"g": {Arrivals: 2.5}}
	withQueues.Busy = []string{"i"}
	body, err := cbor.Marshal(withQueues)
	var older struct {
		Requests uint64 `cbor:"4,keyasint"`
	}
	if err != nil || cbor.Unmarshal(body, &older) != nil || older.Requests != 3 {
		t.Errorf("%+v, %v", older, err)
	}
	if sameReport(report, Report{Pool: "edge/web", Requests: 3, Groups: map[string]GroupTraffic{"g": {Requests: 2, Open: 1}}}) {
		t.Error("a change of a group's counts is not shipped")
	}
}

func TestEachChangeOfAQueueIsShipped(t *testing.T) {
	report := func(q Queue) Report { return Report{Queues: map[string]Queue{"g": q}} }
	changes := []Queue{
		{Arrivals: 1}, {Completed: 1}, {LongWaits: 1}, {Waits: []uint64{1}}, {Queued: 1}, {Oldest: 1}, {GivingUp: true},
		{Hidden: 1}, {Parallel: 1}, {Pinned: 1}, {Good: map[string]uint64{"i": 1}}, {Errors: map[string]uint64{"i": 1}},
		{Broken: map[string]uint64{"i": 1}},
	}
	if fields := reflect.TypeFor[Queue]().NumField(); fields != len(changes) {
		t.Errorf("a Queue has %d fields, of which %d are tested", fields, len(changes))
	}
	for _, q := range changes {
		if sameReport(report(Queue{}), report(q)) || !sameReport(report(q), report(q)) {
			t.Errorf("%+v is not compared", q)
		}
	}
	if sameReport(Report{}, Report{Busy: []string{"i"}}) || sameReport(Report{}, Report{Working: []string{"i"}}) {
		t.Error("a busy instance is not shipped")
	}
}
