package upkeep_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/fsm"
)

func TestAFastRefreshSaysThatNoWatchedGroupHasJudgedIt(t *testing.T) {
	d := newDeployment(t, "desired=2", func(r *autoscaling.Rollout) { r.Watch = []string{"proxy"} })
	d.apply("v2")
	d.wantReason(d.refresh(false, true), "")
	d.want("2 SUCCESSFUL: 2×v2, launches v2")
	if got := d.Group("web").Refresh.WatchWarning.String(); !strings.Contains(got, "proxy: the refresh was fast") {
		t.Errorf("the warning is %q", got)
	}
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	if got := d.Group("web").Refresh.WatchWarning; got != "" {
		t.Errorf("after a rollback, the warning is %q", got)
	}
}

func TestAGapLastsUntilTheProgramListensAgain(t *testing.T) {
	for name, c := range map[string]struct {
		before, after []int32
		age           time.Duration
		want          bool
	}{
		"a slow start":  {[]int32{80}, nil, time.Minute, true},
		"it listens":    {[]int32{80}, []int32{80}, time.Minute, false},
		"never listens": {[]int32{80}, nil, 2 * time.Minute, false},
		"a worker":      {nil, nil, time.Minute, false},
	} {
		d := newDeployment(t, "desired=1", nil)
		instance := slices.Collect(d.View().Instances(d.Group("web").UID))[0]
		d.Do(func(tx *fsm.Tx) error {
			open := func(ports []int32) {
				tx.ChangeInstance(instance.Group, instance.ID, func(i *autoscaling.Instance) bool {
					i.SetNaming(&autoscaling.Naming{State: autoscaling.AttachmentActive, OpenPorts: ports})
					return true
				})
			}
			open(c.before)
			_, err := d.Ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup, All: true})
			open(c.after)
			if got := judge.HasDeployGap(tx.Reader, "default", d.Now.Add(c.age)); got != c.want || err != nil {
				t.Errorf("%s: the gap is %t, error %v", name, got, err)
			}
			return errors.New("not to be committed")
		})
	}
}

func TestWatchedGroupsAreChecked(t *testing.T) {
	var many []string
	for n := range autoscaling.MaxWatchedGroups + 1 {
		many = append(many, fmt.Sprint("g", n))
	}
	for _, c := range []struct {
		watch []string
		want  string
	}{
		{nil, "<nil>"},
		{many[1:], "<nil>"},
		{many, "64"},
		{[]string{"other/proxy"}, "a group of the same namespace"},
		{[]string{""}, "must be the id"},
		{[]string{"proxy", "proxy"}, "more than once"},
	} {
		s := &story.Story{World: controltest.New()}
		s.ExecAll("configuration web image=v1; group web max=1 configuration=web")
		err := s.Do(func(tx *fsm.Tx) error {
			_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, webGroup, func(g *autoscaling.GroupSpec) {
				g.Rollout = new(autoscaling.DefaultRollout())
				g.Rollout.Watch = c.watch
			}))
			return err
		})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%q: got %v, want %q", c.watch, err, c.want)
		}
	}
}
