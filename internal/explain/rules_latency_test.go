package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

func TestALatencyRuleIsExplainedByItsBelief(t *testing.T) {
	s := newRuleStory(t)
	uid := s.Group("web").UID
	s.Write(func(tx *fsm.Tx) {
		rule := *tx.Rule(uid, "cpu")
		rule.TargetTracking = autoscaling.NewLatencyRule(300 * time.Millisecond)
		tx.PutRule(&rule)
		tx.ChangeGroup(uid, func(g *autoscaling.Group) bool {
			return lifecycle.RaiseCondition(tx, g, autoscaling.ConditionLatencyNotFromLoad, "", note.LatencyNotFromLoad())
		})
	})
	s.follow(time.Minute)
	s.tell("a slow dependency")
	for _, want := range []string{"believes that an instance carries about", "cannot help", "dependencies"} {
		if !strings.Contains(s.out.String(), want) {
			t.Errorf("no %q in\n%s", want, s.out.String())
		}
	}

	var found Finding
	status := autoscaling.RuleStatus{Recommendation: autoscaling.Recommendation{Rule: "cpu", Load: 300}, Target: 42}
	(&finder{Reader: s.View().Reader}).blameReserve(&found, s.Group("web"), &status)
	if !strings.Contains(found.Cause, "the load fits max_size") {
		t.Errorf("ten instances carry 420 requests/s, but the finding is %+v", found)
	}
}
