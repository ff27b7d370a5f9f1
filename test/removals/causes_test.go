package removals

import (
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/winddown"
	"github.com/asctl/as/internal/fsm"
)

// cause is a reason for an instance to go. The group web has one instance and launches first, unless edits say otherwise.
type cause struct {
	name   string
	remark string
	edits  []edit
	// before runs ahead of the group's creation, and prepare once its instances serve. Both may be nil.
	before, prepare func(*world)
	begin           func(*world)
	template        func(*autoscaling.Template) // may be nil
	launchesFirst   bool
	holdsHost       bool // the held instance is a host, which has only protections
}

type edit = func(*autoscaling.GroupSpec)

func causesByFile() map[string][]cause {
	return map[string][]cause{
		"scale-in":     {{name: "scale-in", begin: scaleIn}},
		"give-way":     givingWay,
		"rebalance":    {rebalancing},
		"deploy":       deploys,
		"rollback":     rollbacks,
		"age":          ages,
		"drain":        drains,
		"forced-drain": forcedDrains,
		"reboot":       reboots,
		"health":       badHealth,
		"sleep":        {sleeping},
		"backup":       {backupByStop},
		"move":         {volumeMove},
		"rented-host":  rentedHosts,
		"remove":       requests,
		"deadline":     deadlines,
		"deletion":     deletions,
		"dev-node":     nodeEnds,
	}
}

// setUp creates the group web, and chooses its newest instance as the held one. It fails if the group is refused.
func (w *world) setUp(c cause, h hold) error {
	if c.before != nil {
		c.before(w)
	}
	template := autoscaling.Template{Provider: "sim", Image: "v1"}
	if c.template != nil {
		c.template(&template)
	}
	spec := autoscaling.DefaultGroupSpec()
	spec.Desired = 1
	spec.Max = 4
	spec.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 200}
	for _, edit := range c.edits {
		edit(&spec)
	}
	if h.edit != nil {
		h.edit(&spec)
	}
	if err := w.createGroup("web", template, spec); err != nil {
		return err
	}
	w.wait(10 * time.Minute)
	w.holdNewest("web")
	if c.prepare != nil {
		c.prepare(w)
	}
	return nil
}

func (w *world) holdNewest(group string) {
	all := w.instances(group)
	w.held = all[len(all)-1]
}

func (w *world) createGroup(id string, template autoscaling.Template, spec autoscaling.GroupSpec) error {
	meta := control.NewMeta{ID: id}
	w.MustDo(func(tx *fsm.Tx) error {
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{Namespace: "default", NewMeta: meta, Template: template})
		return err
	})
	spec.Configuration.ID = id
	return w.Do(call(w.Ops.CreateGroup, control.CreateGroupRequest{Namespace: "default", NewMeta: meta, Spec: spec, DesiredNamed: true}))
}

func (w *world) editGroup(id string, change edit) func(*fsm.Tx) error {
	return call(w.Ops.UpdateGroup, controltest.EditGroup(w.View().Reader, groupName(id), change))
}

func scaleIn(w *world) {
	w.act("a user sets the desired capacity from 1 to 0", call(w.Ops.SetDesiredCapacity, control.SetDesiredCapacityRequest{Name: web}))
}

var rebalancing = cause{
	name:   "rebalancing",
	remark: "Zone a has two instances. The other one has a protection without expiry throughout.",
	edits: []edit{func(g *autoscaling.GroupSpec) {
		g.Desired = 2
		g.Zones = []autoscaling.Zone{{Name: "a"}}
		g.ZoneRebalance = true
	}},
	prepare: func(w *world) {
		req := w.protection(true)
		req.Instances = []string{string(w.instances("web")[0].ID)}
		w.MustDo(call(w.Ops.SetInstanceProtection, req))
	},
	begin: func(w *world) {
		w.act("a user adds zone b", w.editGroup("web", func(g *autoscaling.GroupSpec) {
			g.Zones = []autoscaling.Zone{{Name: "a"}, {Name: "b"}}
		}))
	},
	launchesFirst: true,
}

func withoutSurge(g *autoscaling.GroupSpec) {
	g.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 0, MaxHealthyPercent: 100}
}

// inWaves gives the group three instances, of which one is replaced at a time.
func inWaves(minHealthyPercent, maxHealthyPercent int32) edit {
	return func(g *autoscaling.GroupSpec) {
		g.Desired = 3
		g.Maintenance = autoscaling.Maintenance{MinHealthyPercent: minHealthyPercent, MaxHealthyPercent: maxHealthyPercent}
	}
}

func rollOut(checkpointDelay, bakeTime time.Duration) edit {
	return func(g *autoscaling.GroupSpec) {
		g.Rollout = new(autoscaling.DefaultRollout())
		g.Rollout.OnChange = true
		g.Rollout.CheckpointDelay = checkpointDelay
		g.Rollout.BakeTime = bakeTime
	}
}

var quickRollout = rollOut(time.Minute, time.Minute)

var deploys = []cause{
	{name: "deploy with a canary", edits: []edit{quickRollout}, begin: deploy, launchesFirst: true},
	{name: "deploy with a canary and no surge", edits: []edit{quickRollout, withoutSurge}, begin: deploy},
	{name: "deploy in waves", edits: []edit{quickRollout, inWaves(100, 110)}, begin: deploy, launchesFirst: true},
	{name: "deploy in waves with no surge", edits: []edit{quickRollout, inWaves(60, 100)}, begin: deploy},
}

func deploy(w *world) {
	name := control.ConfigurationName{Namespace: "default", ID: "web"}
	req := controltest.EditConfiguration(w.View().Reader, name, func(t *autoscaling.Template) { t.Image = "v2" })
	w.act("a user deploys v2", func(tx *fsm.Tx) error {
		_, _, err := w.Ops.UpdateConfiguration(tx, req)
		return err
	})
}

var rollbacks = []cause{
	{name: "rollback of a canary", edits: []edit{rollOut(time.Hour, time.Minute)}, prepare: holdNewVersion, begin: rollBack},
	{
		name: "rollback in the bake time", edits: []edit{rollOut(time.Minute, time.Hour)},
		prepare: holdNewVersion, begin: rollBack, launchesFirst: true,
	},
}

func holdNewVersion(w *world) {
	deploy(w)
	w.wait(10 * time.Minute)
	w.holdNewest("web")
}

func rollBack(w *world) {
	w.observe()
	w.act("a user rolls back to v1", call(w.Ops.RollbackGroup, control.GroupRequest{Name: web}))
}

const lifetime = 100 * time.Hour

func withLifetime(g *autoscaling.GroupSpec) { g.MaxInstanceLifetime = lifetime }

var ages = []cause{
	{name: "age", edits: []edit{withLifetime}, prepare: growOld, begin: announceAge, launchesFirst: true},
	{name: "age with no surge", edits: []edit{withLifetime, withoutSurge}, prepare: growOld, begin: announceAge},
}

func growOld(w *world) {
	w.Now = autoscaling.LifetimeEnd(lifetime, w.held.StateTime, w.held.ID).Add(-time.Minute)
}

func announceAge(w *world) { w.say("> its lifetime ends in a minute") }

var badHealth = []cause{
	{name: "bad health", begin: sicken, launchesFirst: true},
	{
		name:  "bad health with keepProtectedUnhealthy",
		edits: []edit{func(g *autoscaling.GroupSpec) { g.KeepProtectedUnhealthy = true }},
		begin: sicken, launchesFirst: true,
	},
}

func sicken(w *world) {
	req := control.SetInstanceHealthRequest{Group: web, Instance: string(w.held.ID), Health: autoscaling.HealthUnhealthy}
	w.act("a user reports it as unhealthy", call(w.Ops.SetInstanceHealth, req))
}

var sleeping = cause{
	name:     "sleep",
	template: func(t *autoscaling.Template) { t.Ports = []int32{80} },
	edits: []edit{func(g *autoscaling.GroupSpec) {
		g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Weight: 1}}
		g.ScaleToZero = &autoscaling.ScaleToZero{IdleTime: 5 * time.Minute, HoldTimeout: time.Minute}
	}},
	begin: func(w *world) {
		w.say("> the group has had no request for its idle time, and gets none")
		w.eachTick = func() {
			g := w.Group("web")
			w.Write(func(tx *fsm.Tx) { w.Ops.Sleep(tx, g.UID, g.Generation) })
			w.track("desired", fmt.Sprint(w.Group("web").Desired))
		}
	},
}

var requests = []cause{
	{name: "instance remove", begin: remove("", control.RemoveInstancesRequest{}), launchesFirst: true},
	{name: "instance remove with no surge", edits: []edit{withoutSurge}, begin: remove("", control.RemoveInstancesRequest{})},
	{name: "instance remove --decrement", begin: remove(" and lowers the size", control.RemoveInstancesRequest{Decrement: true})},
	{name: "instance remove --force", begin: remove(" with force", control.RemoveInstancesRequest{Force: true}), launchesFirst: true},
}

func remove(how string, req control.RemoveInstancesRequest) func(*world) {
	return func(w *world) {
		req.Group = web
		req.Instances = []string{string(w.held.ID)}
		w.act("a user removes it"+how, call(w.Ops.RemoveInstances, req))
	}
}

var deletions = []cause{
	{name: "deletion", begin: deleteGroup("web", false)},
	{name: "deletion with --skip-hooks", begin: deleteGroup("web", true)},
}

func deleteGroup(id string, skipsHooks bool) func(*world) {
	return func(w *world) {
		req := control.DeleteGroupRequest{Name: groupName(id), Force: true, SkipHooks: skipsHooks}
		w.act("a user deletes group "+id+" with force", call(w.Ops.DeleteGroup, req))
	}
}

var nodeEnds = []cause{
	{name: "end of a --dev node", begin: endNode(endless)},
	{name: "end of a --dev node with a second Ctrl-C", begin: endNode(10 * time.Minute)},
}

// endNode takes the group through the stages as the node does.
func endNode(hurryAfter time.Duration) func(*world) {
	return func(w *world) {
		w.say("> a user presses Ctrl-C")
		w.Ops.WindsDown = func() bool { return true }
		group := w.Group("web").UID
		stage := winddown.FinishTasks
		w.after(hurryAfter, func() {
			if !w.instance().State.Final() {
				w.say("> the user presses Ctrl-C again")
				stage = winddown.Hurry
			}
		})
		advance := func() (awaited string) {
			w.MustDo(func(tx *fsm.Tx) (err error) {
				awaited, err = winddown.Advance(tx, w.Ops, group, stage)
				return err
			})
			return awaited
		}
		w.eachTick = func() {
			awaited := advance()
			if awaited == "" && stage == winddown.FinishTasks {
				stage = winddown.Delete
				awaited = advance()
			}
			awaited, _, _ = strings.Cut(awaited, " until ") // or each renewal would add a line
			w.track("the node waits", awaited)
		}
	}
}
