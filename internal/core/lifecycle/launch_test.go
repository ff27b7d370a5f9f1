package lifecycle_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/upkeep"
)

// In the preferred zone, a back-off may hold the types that fit while the others are
// too heavy. Then the next zone is used.
func TestLaunchThatIsTooHeavyForOneZoneGoesToTheNext(t *testing.T) {
	s := story.After("configuration web types=small:1,big:3; full b/small; group web max=4 desired=3 configuration=web zones=b; drive; " +
		"roomy b/small; advance 6s; full a/small; update web zones=a,b; set-desired web 4; drive")
	for i := range s.View().Instances(s.Group("web").UID) {
		if i.InstanceType == "small" {
			s.Exec("remove web instances=" + story.Short(i.ID))
		}
	}
	s.Exec("drive")
	if c := s.View().Counts(s.Group("web").UID); c.Capacity != 4 || c.ByState[autoscaling.InService] != 2 {
		t.Errorf("%+v: %s", c, s.Out.String())
	}
}

// If there is no next zone, a condition says what the group waits for, and until when.
func TestGroupWaitsForAHeldTypeThatFits(t *testing.T) {
	s := story.After("configuration web types=small:1,big:3; full a/small; group web max=4 desired=3 configuration=web zones=a; drive; set-desired web 4; drive")
	g := s.Group("web")
	due, wake := upkeep.ConvergeDue(s.View().Reader, g, s.Now, upkeep.SurveyOf(s.View().Reader, g, s.Now))
	if due || wake <= s.Now {
		t.Errorf("due %t, next at %s", due, wake)
	}
	const says = "1 missing: max_size and surge leave room for 2; instance types of at most that weight are held until "
	if len(g.Conditions) != 1 || g.Conditions[0].Type != autoscaling.ConditionBelowDesired || !strings.HasPrefix(g.Conditions[0].Message.String(), says) {
		t.Errorf("it says %+v", g.Conditions)
	}
}
