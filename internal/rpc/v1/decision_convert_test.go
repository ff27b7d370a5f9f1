package v1

import (
	"testing"

	"github.com/asctl/as/internal/explain"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestExplanationsAndFindingsShowEverythingThatIsSaid(t *testing.T) {
	e := explanationMessage(explain.Explanation{
		Resource: web, Summary: "s", Overview: []string{"o"}, Advice: "a", Command: "c",
		Statements: []explain.Statement{{Topic: explain.Next, Text: "t", Time: 3, Links: []explain.Link{{Kind: "rule", Name: "n", ARI: "a"}}}},
	}, 7)
	wantFull(t, e, "readiness") // only groups have it
	wantFull(t, doubtMessage(explain.Doubt{Code: "C", Reason: "r", Advice: "a", Command: "c", Instance: "i", State: 1, Grace: 1}))
	wantFull(t, e.GetStatements()[0])
	wantFull(t, e.GetStatements()[0].GetLinks()[0])
	f := findingMessage(explain.Finding{
		Advice: "a",
		Kind:   "K", Severity: explain.Error, Resource: "r", Group: "g", Problem: "p", Cause: "c", Next: "n", Command: "x", Since: 1, Deadline: 2,
	})
	wantFull(t, f)
	if f.GetSeverity() != pb.Finding_ERROR || e.GetStatements()[0].GetTopic() != pb.Statement_NEXT {
		t.Error(f, e)
	}
}
