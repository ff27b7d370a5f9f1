package upkeep_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// tagged is a deployment whose launches resolve their tag as the scheduler has them do.
type tagged struct {
	deployment
	pushed  string // the digest that the tag names
	deleted string // a digest that is gone
	loaded  string // what someone has put under the tag on the host
}

// newTagged returns a group with two instances of the image A.
func newTagged(t *testing.T) *tagged {
	d := &tagged{deployment: newDeployment(t, "desired=0", nil), pushed: "A"}
	d.Launch = d.launch
	d.run("set-desired web 2; drive; advance 1s")
	return d
}

func (d *tagged) launch(tx *fsm.Tx, i *autoscaling.Instance, machine reports.Machine) {
	m := plan.Machine{Action: plan.Ensure, Instance: i}
	if m.MustResolveImage(tx.Reader) {
		m.ImageResolved(tx.Reader, providers.ResolvedImage{Digest: d.pushed})(tx)
		return
	}
	spec, err := plan.Spec(tx.Reader, i)
	if err != nil {
		d.t.Fatal(err)
	}
	answer := providers.Machine{ID: machine.MachineID, ImageDigest: cmp.Or(spec.ImageDigest, d.pushed)}
	isGone := d.deleted != "" && spec.ImageDigest == d.deleted
	switch {
	case isGone && spec.ExactImage:
		err = providers.Errorf(providers.Failed, "image %s %w", spec.ImageDigest, providers.ErrImageGone)
	case isGone:
		answer.ImageDigest = d.pushed
		answer.ImageGone = true
	case d.loaded != "" && !spec.ExactImage:
		answer.ImageDigest = d.loaded
	}
	fact, _ := m.Outcome(answer, err)
	fact(tx)
}

// settle lets the waits of a refresh pass.
func (d *tagged) settle() {
	for range 4 {
		d.run("drive; advance 5m")
	}
}

// wantImages checks the state of the refresh, the images of the instances, warm ones too, and the recorded digest.
func (d *tagged) wantImages(want string) {
	d.t.Helper()
	g, counts := d.Group("web"), map[string]int{}
	for i := range d.View().Instances(g.UID) {
		counts[i.ImageDigest]++
	}
	got := ""
	if g.Refresh != nil {
		got = string(g.Refresh.State) + ": "
	}
	for _, image := range slices.Sorted(maps.Keys(counts)) {
		got += fmt.Sprintf("%d×%s ", counts[image], image)
	}
	if got += "pin " + g.ImageDigest(launchVersion(d.deployment)); got != want {
		d.t.Fatalf("got  %s\nwant %s", got, want)
	}
}

func launchVersion(d deployment) *autoscaling.ConfigurationVersion {
	return assess.ConfigurationOf(d.View().Reader, d.Group("web"))
}

func (d *tagged) setVariable(value string) {
	d.MustDo(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "web"}
		edit := func(t *autoscaling.Template) {
			t.Env = nil
			if value != "" {
				t.Env = map[string]string{"X": value}
			}
		}
		_, _, err := d.Ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	})
	d.Drive()
}

func TestAVersionKeepsItsImageThroughScaleOutAndRollback(t *testing.T) {
	d := newTagged(t)
	d.pushed = "B"
	d.run("set-desired web 3")
	d.wantImages("3×A pin A")
	d.setVariable("2")
	d.settle()
	d.wantImages("SUCCESSFUL: 3×B pin B")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.settle()
	d.wantImages("ROLLED_BACK: 3×A pin A")
	d.setVariable("") // the manifest is reverted, which is a third version
	d.run("set-desired web 4")
	d.wantImages("ROLLED_BACK: 4×A pin A")
	d.wantAdvice("IMAGES_DIFFER", "")
}

func TestARollbackSaysThatItKeepsALaterBuildOfItsTag(t *testing.T) {
	d := &tagged{deployment: newDeployment(t, "desired=0", nil)}
	d.Launch = d.launch
	d.run("set-desired web 2; drive; advance 1s")
	d.setVariable("2")
	d.settle()
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.settle()
	if message := d.Group("web").Refresh.Message().String(); !strings.Contains(message, "does not bring an earlier build") {
		t.Errorf("the rollback says %q", message)
	}
}

func TestANewVersionWithContentThatTheGroupHasLeftResolvesItsTag(t *testing.T) {
	d := newTagged(t)
	d.setVariable("2")
	d.settle()
	d.pushed = "B"
	d.setVariable("")
	d.settle()
	d.wantImages("SUCCESSFUL: 2×B pin B")
}

func TestTheRollbackOfARefreshOfAllReturnsToTheEarlierImage(t *testing.T) {
	d := newTagged(t)
	d.edit(func(g *autoscaling.GroupSpec) {
		g.WarmPool = &autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkPaused}
	})
	d.settle()
	d.pushed = "B"
	d.wantReason(d.refresh(true, false), "")
	d.settle()
	d.wantImages("SUCCESSFUL: 3×B pin B")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.settle()
	d.wantImages("ROLLED_BACK: 3×A pin A")
	d.wantReason(d.call(d.Ops.RollbackGroup), autoscaling.NoChange)
}

func TestTheRollbackOfARefreshToALoadedImageReturnsToThePulledOne(t *testing.T) {
	d := newTagged(t)
	d.pushed = ""
	d.wantReason(d.refresh(true, false), "")
	d.settle()
	d.wantImages("SUCCESSFUL: 2× pin ")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.settle()
	d.wantImages("ROLLED_BACK: 2×A pin A")
}

func TestACancelledRefreshOfAllLeavesTwoImagesUntilItsRollback(t *testing.T) {
	d := newTagged(t)
	d.pushed = "B"
	d.wantReason(d.refresh(true, false), "")
	d.run("advance 30s")
	d.wantReason(d.call(d.Ops.CancelRefresh), "")
	d.run("advance 1s; set-desired web 3")
	d.wantImages("CANCELLED: 1×A 2×B pin A")
	d.wantAdvice("IMAGES_DIFFER", "asctl group rollback web")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.settle()
	d.wantImages("ROLLED_BACK: 3×A pin A")
}

func TestARefreshOfAllThatSupersedesOneKeepsTheFirstImageToReturnTo(t *testing.T) {
	d := newTagged(t)
	d.pushed = "B"
	d.wantReason(d.refresh(true, false), "")
	d.run("advance 30s; drive; advance 1s")
	d.setVariable("2")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.settle()
	d.wantImages("ROLLED_BACK: 2×A pin A")
}

func TestAnImageThatIsGoneFailsARollbackButNoOtherLaunch(t *testing.T) {
	d := newTagged(t)
	d.pushed = "B"
	d.deleted = "A"
	d.run("set-desired web 3")
	d.wantImages("2×A 1×B pin A")
	d.wantAdvice("IMAGE_GONE", "asctl group refresh web --all")
	d.run("advance 1s")
	d.wantReason(d.refresh(true, false), "")
	d.settle()
	d.wantAdvice("IMAGE_GONE", "")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.want("1 FAILED: 3×v1, launches v1", "the rollback has failed: image A is gone")
}

func TestATagThatWasMovedOnAHostIsReportedAndNotReplaced(t *testing.T) {
	d := newTagged(t)
	d.loaded = "L"
	d.run("set-desired web 3")
	d.settle()
	d.wantImages("2×A 1×L pin A")
	d.wantAdvice("IMAGES_DIFFER", "asctl group refresh web --all")
}

func TestAFailedRefreshOfAllKeepsTheInstancesThatItHasNotTouched(t *testing.T) {
	d := newTagged(t)
	d.loaded = "B"
	d.run("set-desired web 3; drive; advance 1s")
	d.pushed = "B"
	d.wantReason(d.refresh(true, false), "")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.settle()
	d.wantImages("ROLLED_BACK: 2×A 1×B pin A")
}

func TestOfTwoFirstLaunchesTheFirstDecides(t *testing.T) {
	d := newTagged(t)
	var late plan.Fact
	d.Launch = func(tx *fsm.Tx, i *autoscaling.Instance, machine reports.Machine) {
		if m := (plan.Machine{Action: plan.Ensure, Instance: i}); m.MustResolveImage(tx.Reader) {
			late = m.ImageResolved(tx.Reader, providers.ResolvedImage{Digest: "C"})
		}
		d.launch(tx, i, machine)
	}
	d.pushed = "B"
	d.setVariable("2")
	d.Write(late)
	d.settle()
	d.wantImages("SUCCESSFUL: 2×B pin B")
}

func TestAGroupForgetsOldPins(t *testing.T) {
	d := newTagged(t)
	for n := range 25 { // each supersedes the one before, so the first version stays the source
		d.pushed = fmt.Sprint(n)
		d.setVariable(d.pushed)
	}
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.run("set-desired web 3")
	d.settle()
	d.wantImages("ROLLED_BACK: 3×A pin A")
	if pins := len(d.Group("web").Images); pins != 20 {
		t.Errorf("the group has %d pins", pins)
	}
}

func TestAVersionFromBeforeLevel4FollowsItsTagUntilARefreshOfAll(t *testing.T) {
	d := &tagged{deployment: deployment{&story.Story{World: controltest.New()}, t}, pushed: "A"}
	d.Launch = d.launch
	d.run("configuration web ports=80 image=v1")
	d.Write(func(tx *fsm.Tx) {
		old := *tx.ConfigurationVersion(tx.ConfigurationByID("default", "web").UID, 1)
		old.PinsImage = false
		tx.PutConfigurationVersion(&old)
	})
	d.run("group web min=0 max=20 desired=1 configuration=web cooldown=0s")
	d.run("set-desired web 2")
	d.pushed = "B"
	d.run("set-desired web 3; drive; advance 1s")
	d.wantImages("2×A 1×B pin ")
	d.wantAdvice("IMAGES_DIFFER", "asctl group refresh web --all")
	d.wantReason(d.refresh(true, true), "")
	d.pushed = "C"
	d.run("set-desired web 4")
	d.wantImages("SUCCESSFUL: 4×B pin B")
}

func TestASecretThatWasSetBetweenTwoLaunchesIsReported(t *testing.T) {
	d := newDeployment(t, "desired=0", nil)
	set := func() {
		d.run("advance 1s")
		d.Write(func(tx *fsm.Tx) {
			tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: "db", UpdateTime: tx.Now()})
		})
		d.run("advance 1s")
	}
	set()
	d.Write(func(tx *fsm.Tx) {
		v := *launchVersion(d)
		v.Template.SecretEnv = map[string]string{"PASSWORD": "db"}
		tx.PutConfigurationVersion(&v)
	})
	d.run("set-desired web 2")
	set()
	d.wantAdvice("SECRETS_DIFFER", "")
	d.run("set-desired web 3; drive; advance 1s")
	d.wantAdvice("SECRETS_DIFFER", "asctl group refresh web --all")
	d.wantReason(d.refresh(true, true), "")
	d.wantAdvice("SECRETS_DIFFER", "")
}
