package explain

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func TestFailingRequestsAreFoundWithTheirCause(t *testing.T) {
	s, g := newState(t), webGroup()
	g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web"}}
	s.do(t, func(tx *fsm.Tx) { tx.PutGroup(g) })
	var b strings.Builder
	judge := func(title string, seen Requests) {
		found := RequestFindings(s.reader(), s.reader().Groups(""), func(autoscaling.UID) Requests { return seen })
		fmt.Fprintf(&b, "## %s\n%s", title, findingsText(found))
	}
	judge("no instance", Requests{All: 20, Errors: 20})
	s.do(t, func(tx *fsm.Tx) {
		tx.PutInstance(&autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{Group: web}, ID: "i-00000000000000001", State: autoscaling.InService})
	})
	judge("no requests", Requests{})
	judge("few failures", Requests{All: 4, Errors: 4})
	judge("a small share", Requests{All: 1000, Errors: 99})
	judge("all get 500", Requests{All: 123, Errors: 123})
	judge("a pool in mode tcp", Requests{All: 20, Errors: 20, IsTCP: true})
	judge("shed", Requests{All: 100, Errors: 30, Rejected: 30})
	judge("clients of earlier requests give up", Requests{All: 10, Unanswered: 30})
	golden(t, "requests.txt", b.String())
}

func TestAnExplanationHasEachProblemOnce(t *testing.T) {
	g := webGroup()
	g.Conditions = []autoscaling.Condition{{Type: autoscaling.ConditionNoCapacity}}
	e := Explanation{Resource: "web", Summary: "Active.", Statements: []Statement{{Topic: Origin, Text: "Why."}}}
	e.AddFindings(g, []Finding{
		{Kind: KindCheckFailing, Severity: Warning, Group: "web", Resource: "web/instances/a", Problem: "A fails."},
		{Kind: KindCheckFailing, Severity: Warning, Group: "web", Resource: "web/instances/b", Problem: "B fails."},
		{Kind: KindNoHealthyInstance, Severity: Error, Problem: "All fail.", Cause: "Status 500."},
		{Kind: string(autoscaling.ConditionNoCapacity), Severity: Warning, Problem: "Full."},
		{Kind: KindOutdated, Severity: Notice, Problem: "Old."},
	})
	const want = "web Active. All fail. ORIGIN Why. PROBLEM All fail. Status 500. PROBLEM A fails."
	if got := strings.Join(strings.Fields(text(e)), " "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
