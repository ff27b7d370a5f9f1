package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

func (d *tagged) editTemplate(edit func(*autoscaling.Template)) {
	d.MustDo(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "web"}
		_, _, err := d.Ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	})
	d.Drive()
	d.settle()
}

// newKept returns a group with keepImage that runs the image A, although the tag names B by now.
func newKept(t *testing.T) *tagged {
	d := newTagged(t)
	d.pushed = "B"
	d.editTemplate(func(t *autoscaling.Template) { t.ProviderConfig = []byte(`{"keepImage":true}`) })
	d.wantImages("SUCCESSFUL: 2×A pin A")
	return d
}

func (d *tagged) deployVariable(value string) {
	d.setVariable(value)
	d.settle()
}

func TestKeepImageChangesTheImageOnlyWithTheTagOrARefreshOfAll(t *testing.T) {
	d := newKept(t)
	d.deployVariable("2")
	d.wantImages("SUCCESSFUL: 2×A pin A")
	d.wantReason(d.refresh(true, false), "")
	d.settle()
	d.wantImages("SUCCESSFUL: 2×B pin B")

	d.pushed = "C"
	d.deployVariable("") // this content last ran A, which would be a downgrade
	d.wantImages("SUCCESSFUL: 2×B pin B")
	d.deployVariable("2") // this content was refreshed, which must not be repeated
	d.wantImages("SUCCESSFUL: 2×B pin B")

	d.editTemplate(func(t *autoscaling.Template) { t.Image = "other" })
	d.wantImages("SUCCESSFUL: 2×C pin C")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.settle()
	d.wantImages("ROLLED_BACK: 2×B pin B")
}

func TestKeepImageKeepsWhatARollbackHasReturnedTo(t *testing.T) {
	d := newKept(t)
	d.editTemplate(func(t *autoscaling.Template) {
		t.ProviderConfig = nil
		t.Args = []string{"upgraded"}
	})
	d.wantImages("SUCCESSFUL: 2×B pin B")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.settle()
	d.editTemplate(func(t *autoscaling.Template) { t.ProviderConfig = []byte(`{"keepImage":true}`) })
	d.wantImages("SUCCESSFUL: 2×A pin A")
}

func TestGroupsWithKeepImageStartWithTheSameImage(t *testing.T) {
	d := newKept(t)
	d.run("group worker configuration=web min=0 max=1 desired=1; drive")
	if got := d.Group("worker").ImageDigest(launchVersion(d.deployment)); got != "A" {
		t.Errorf("the second group has %q", got)
	}
}

func TestKeepImageHoldsForAVersionThatOnlyJobsRun(t *testing.T) {
	d := newKept(t)
	d.run("set-desired web 0; drive")
	d.deployVariable("2")
	v := launchVersion(d.deployment)
	d.MustDo(func(tx *fsm.Tx) error {
		job := autoscaling.Job{Spec: autoscaling.JobSpec{Command: []string{"migrate"}}}
		lifecycle.StartJob(tx, d.Group("web"), v, job)
		return nil
	})
	if g := d.Group("web"); g.ImageDigest(v) != "A" || g.MustResolveImage(v) {
		t.Errorf("the job of version %d gets %+v", v.Version, g.PinOf(v.Digest))
	}
}
