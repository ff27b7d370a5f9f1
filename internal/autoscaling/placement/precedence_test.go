package placement

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

// The instance f fails alone.
func TestEachChooserFirstTakesWhatIsGoingAnyway(t *testing.T) {
	for name, c := range map[string]struct{ members, want string }{
		"the whole order": {
			"a z IN_SERVICE 1; b z PENDING 5; c z IN_SERVICE 2 until9; f z IN_SERVICE 3; g z IN_SERVICE 4 canary", "g f c b a",
		},
		"holds apply":                    {"a z IN_SERVICE 1; c z IN_SERVICE 2 until9 protected; f z IN_SERVICE 3 protected", "a"},
		"the last that serves":           {"a z IN_SERVICE 1 until9; b z IN_SERVICE 2 until5; c z PENDING 3", "b c a"},
		"the failing one does not serve": {"a z IN_SERVICE 1 until9; c z PENDING 3; f z IN_SERVICE 2", "f c a"},
		"a held one serves":              {"a z IN_SERVICE 1 until9; b z IN_SERVICE 2 protected; c z PENDING 3", "a c"},
	} {
		g := &autoscaling.Group{FailingInstance: &autoscaling.FailingInstance{Instance: "f"}}
		g.Zones = []autoscaling.Zone{{Name: "z"}}
		var live []*autoscaling.Instance
		for text := range strings.SplitSeq(c.members, ";") {
			live = append(live, member(text))
		}
		for chooser, pick := range map[string]func(VictimRules, []*autoscaling.Instance, int32) []Choice{
			"PickVictims": PickVictims, "PickNewest": PickNewest,
		} {
			var got []string
			for _, v := range pick(VictimRules{Group: g, IsHeld: isProtected}, live, 9) {
				got = append(got, string(v.ID))
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("%s, %s: %v go, want %s", name, chooser, got, c.want)
			}
		}
	}
}
