package explain_test

import (
	"testing"

	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/readiness"
)

// A code without a row would keep each wait for the group from ending.
func TestAFindingGivesADoubtWithACodeOfTheTable(t *testing.T) {
	for kind, want := range map[string]readiness.Code{
		explain.KindRuleBlind:       readiness.RuleBlind,
		explain.KindQueueStalled:    readiness.QueueStalled,
		explain.KindQueueNotCounted: readiness.QueueNotCounted,
		"DEPENDENCY_MISSING":        readiness.DependencyMissing,
	} {
		doubts := explain.FindingDoubts([]explain.Finding{{Kind: kind, Severity: explain.Warning}})
		if len(doubts) != 1 || doubts[0].Code != want {
			t.Errorf("%s gives %+v, want the code %s", kind, doubts, want)
		}
	}
}
