package control_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

const oneWorker = "configuration web; group web max=3 desired=1 configuration=web; drive"

// protectWorker runs commands about instance i1: "self 5m", "self off", "other 5m", "other on", "other off", or "wait
// 5m". It returns the error of the last one in words.
func protectWorker(s *story.Story, script string) (refusal string) {
	for line := range strings.SplitSeq(script, "; ") {
		who, what, _ := strings.Cut(line, " ")
		req := control.SetInstanceProtectionRequest{
			Group: control.GroupName{Namespace: "default", ID: "web"}, Instances: []string{story.Long("i1")},
			Protected: what != "off", BySelf: who == "self",
		}
		if d, err := time.ParseDuration(what); err == nil {
			req.ExpireAfter = &d
		}
		refusal = ""
		if who == "wait" {
			s.Advance(*req.ExpireAfter)
			s.Expire()
		} else if err := s.Do(func(tx *fsm.Tx) error { _, err := s.Ops.SetInstanceProtection(tx, req); return err }); err != nil {
			refusal = story.Describe(err)
		}
	}
	return refusal
}

func TestProtectionsOfAnInstanceAndOfOthersAreApart(t *testing.T) {
	for _, c := range []struct {
		script, left, refusal string // left is "no", "always", or how long the protection lasts
		events                uint64
	}{
		{script: "other 5m; wait 299s", left: "1s", events: 1},
		{script: "other 5m; wait 5m", left: "no", events: 2},
		{script: "other 5m; wait 4m; other 5m; wait 4m; other 5m", left: "5m0s", events: 1},
		{script: "other 5m; other 1m", left: "1m0s", events: 2},
		{script: "other 5m; other on; wait 1h", left: "always", events: 2},
		{script: "other on; other on; other 5m", left: "5m0s", events: 2},
		{script: "other 48h; other off; other off", left: "no", events: 2},
		{script: strings.Repeat("other 1m; other off; ", 50) + "wait 10m; other 1m; other off", left: "no", events: 6 + 1},
		{script: strings.Repeat("other 1s; wait 1s; ", 50) + "other on; other off", left: "no", events: 6 + 2},

		{script: "self 5m; wait 4m; self 5m; self off; self 5m; self 1m", left: "1m0s"},
		{script: "self 5m; self off; self off", left: "no"},
		{script: "self 5m; wait 5m", left: "no"},
		{script: "self 5m; other off", left: "no", events: 1},

		{script: "other on; self off", left: "always", refusal: "PERMISSION_DENIED", events: 1},
		{script: "other 1h; self off", left: "1h0m0s", refusal: "PERMISSION_DENIED", events: 1},
		{script: "other on; self 1m; self off", left: "always", events: 1},
		{script: "other on; self 1m; wait 1m", left: "always", events: 1},
		{script: "other 1h; self 1m; wait 1m", left: "59m0s", events: 1},
		{script: "other 1h; self 2h; self off", left: "1h0m0s", events: 1},
		{script: "self 1m; other on; self off", left: "always", events: 1},
		{script: "self 2h; other 1h; wait 1h", left: "1h0m0s", events: 2},
		{script: "self 2h; other 1h; wait 1h; self off", left: "no", events: 2},
		{script: "self 2h; other 1h; wait 2h", left: "no", events: 2},

		{script: "self on", left: "no", refusal: "INVALID_ARGUMENT: expire_after: is required"},
		{script: "self 0s", left: "no", refusal: "INVALID_ARGUMENT: expire_after: must be between"},
		{script: "other -1m", left: "no", refusal: "INVALID_ARGUMENT: expire_after: must be between"},
		{script: "other 48h1s", left: "no", refusal: "INVALID_ARGUMENT: expire_after: must be between"},
	} {
		s := story.After(oneWorker)
		before, timeline := s.View().LastEvent(), s.InstanceNamed("i1").Timeline
		refusal := protectWorker(s, c.script)
		i, left := s.InstanceNamed("i1"), "no"
		if end := i.ProtectionEnd(); end != 0 {
			left = end.Sub(s.Now).String()
		} else if i.Protected {
			left = "always"
		}
		if left != c.left || i.Protected != (left != "no") || !strings.HasPrefix(refusal, c.refusal) || c.refusal == "" && refusal != "" {
			t.Errorf("%s: protected %t for %s, %q; want %s, %q", c.script, i.Protected, left, refusal, c.left, c.refusal)
		}
		if events := s.View().LastEvent() - before; events != c.events || i.Timeline != timeline {
			t.Errorf("%s: %d events, want %d; the timeline has changed: %t", c.script, events, c.events, i.Timeline != timeline)
		}
	}
}

func TestAnInstanceCannotEndAProtectionWithoutExpiry(t *testing.T) {
	s := &story.Story{World: controltest.New()}
	s.ExecAll(oneWorker)
	protectWorker(s, "self off; other on; self off")
	if i := s.InstanceNamed("i1"); !i.Protected || i.OnlySelfProtected || i.NextProtectionExpiry() != 0 {
		t.Errorf("%+v", i)
	}
}

func TestAnInstanceThatIsBeingReplacedGetsNoNewProtection(t *testing.T) {
	s := story.After("configuration web; group web max=3 desired=1 configuration=web lifetime=1h; drive; advance 1h; expire")
	if n := s.View().Counts(s.Group("web").UID).Replacing; n != 1 {
		t.Fatalf("%d replacements are being launched", n)
	}
	if refusal := protectWorker(s, "self 5m"); !strings.Contains(refusal, "WRONG_STATE") || !strings.Contains(refusal, "is being replaced") {
		t.Errorf("refusal: %q", refusal)
	}
}

func TestProtectionLastsNoLongerThanItsLimitAfterTimeIsSetBack(t *testing.T) {
	s := story.After(oneWorker)
	protectWorker(s, "self 1h; other 2h")
	s.Advance(-1000 * time.Hour)
	s.Write(func(tx *fsm.Tx) { upkeep.SetTime(tx, s.Now) })
	for _, adapt := range upkeep.AdaptTimes(s.View().Reader) {
		s.Write(adapt)
	}
	if left := s.InstanceNamed("i1").ProtectionEnd().Sub(s.Now); left != autoscaling.MaxProtection {
		t.Errorf("the protection lasts for %s", left)
	}
}
