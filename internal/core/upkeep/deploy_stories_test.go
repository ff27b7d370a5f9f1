package upkeep_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

var update = flag.Bool("update", false, "write the golden stories of deploys")

// deployStory deploys the image v2 to two instances of v1, which get five requests or tasks a second.
type deployStory struct {
	name    string
	witness witness
	v2      behaviour
	// before and during run before the version is named and right after it. They may be nil.
	before, during func(*deployWorld)
}

func quiet(w *deployWorld) { w.perSecond = 0 }

func withRollout(edit func(*autoscaling.Rollout)) func(*deployWorld) {
	return func(w *deployWorld) { w.editRollout(edit) }
}

func withoutProbe(w *deployWorld) {
	w.editRollout(func(r *autoscaling.Rollout) { r.ProbePath = autoscaling.NoProbePath })
}

func needsApproval(r *autoscaling.Rollout) { r.RequireApproval = true }

// commands runs the script when the time has passed.
func commands(after time.Duration, script string) func(*deployWorld) {
	return func(w *deployWorld) {
		w.wait(after)
		w.do(script)
	}
}

func (w *deployWorld) request(name string, op func(*fsm.Tx, control.GroupRequest) (*autoscaling.Group, error)) {
	w.tell("> " + name)
	w.MustDo(func(tx *fsm.Tx) error {
		_, err := op(tx, control.GroupRequest{Name: webGroup})
		return err
	})
	w.note()
}

func (w *deployWorld) requestRefresh(req control.RefreshGroupRequest) {
	req.Name = webGroup
	w.request("refresh", func(tx *fsm.Tx, _ control.GroupRequest) (*autoscaling.Group, error) {
		return w.Ops.RefreshGroup(tx, req)
	})
}

func withAlarm(w *deployWorld) { w.addAlarm() }

// withHost moves the group to one host with that many places.
func withHost(places int64, settings string) func(*deployWorld) {
	return func(w *deployWorld) {
		w.run("set-desired web 0")
		w.Write(func(tx *fsm.Tx) {
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", Capacity: autoscaling.Resources{Instances: places}})
		})
		w.run("update web " + settings)
	}
}

var successes = []deployStory{
	{name: "a good version"},
	{name: "a good version behind HAProxy", witness: haproxy},
	{name: "a good version with a new leader", during: func(w *deployWorld) {
		w.wait(20 * time.Second)
		w.changeLeader()
	}},
	{name: "checkpoints", before: func(w *deployWorld) {
		w.run("set-desired web 4")
		w.editRollout(func(r *autoscaling.Rollout) { r.Checkpoints = []int32{50} })
	}},
	{name: "an approval", before: withRollout(needsApproval), during: func(w *deployWorld) {
		w.wait(time.Minute)
		w.request("continue", w.Ops.ContinueRefresh)
	}},
	{name: "a pause", during: func(w *deployWorld) {
		commands(10*time.Second, "pause web")(w)
		commands(time.Minute, "resume web")(w)
	}},
	{name: "a fast refresh", during: func(w *deployWorld) { w.requestRefresh(control.RefreshGroupRequest{Fast: true}) }},
	{name: "the same version again", during: func(w *deployWorld) {
		w.finish()
		w.requestRefresh(control.RefreshGroupRequest{All: true})
	}},
	{name: "no visitor", before: quiet},
	{name: "size 0", v2: behaviour{fails: 1}, before: commands(0, "set-desired web 0")},
	{name: "the group shrinks to 0", before: quiet, during: commands(10*time.Second, "set-desired web 0")},
	{name: "the group shrinks to 0 in the bake time", before: quiet, during: commands(40*time.Second, "set-desired web 0")},
	{name: "all instances are protected", before: commands(0, "protect web i1; protect web i2")},
	{name: "all instances are on standby", before: commands(0, "enter-standby web instances=i1,i2 decrement")},
	{name: "a pool that sees only connections", witness: tcpPool},
	{name: "an alarm without data", before: withAlarm},
	{name: "an outage of both versions", v2: behaviour{fails: 1}, before: func(w *deployWorld) { w.images["v1"] = behaviour{fails: 1} }},
	{name: "requests that hang behind HAProxy", witness: haproxy, v2: behaviour{hangs: true}},
	{name: "workers that count their tasks", witness: busyCheck},
	{name: "workers without a task", witness: busyCheck, before: quiet},
	{name: "counters of a rule", witness: ruleCounters},
	{name: "counters that cannot be read", witness: ruleCounters, before: func(w *deployWorld) { w.isBlind = true }},
	{name: "a watched group", witness: watchedGroup},
	{name: "a watched group without requests", witness: watchedGroup, before: quiet},
}

var failures = []deployStory{
	{name: "the canary does not start", before: func(w *deployWorld) { w.failLaunchesOf("v2") }},
	{name: "a new instance ends", during: commands(40*time.Second, "gone i4")},
	{name: "the canary fails its check", during: func(w *deployWorld) {
		w.wait(4 * time.Second)
		w.check("v2", false)
	}},
	{name: "both versions fail their checks for ever", during: func(w *deployWorld) {
		w.wait(4 * time.Second)
		w.check("v2", false)
		w.check("v1", false)
		w.wait(10 * time.Minute)
		w.check("v1", true)
	}},
	{name: "an alarm", before: withAlarm, during: commands(10*time.Second, "report web/faults 5")},
	{name: "an alarm that outlasts the fix", before: withAlarm, during: func(w *deployWorld) {
		commands(10*time.Second, "report web/faults 5")(w)
		w.finish()
		w.release("v3", behaviour{})
	}},
	{name: "all requests fail", v2: behaviour{fails: 1}},
	{name: "a third of the requests fail behind HAProxy", witness: haproxy, v2: behaviour{fails: 0.33}},
	{name: "a few requests, which all fail", witness: haproxy, v2: behaviour{fails: 1}, before: withoutProbe, during: func(w *deployWorld) {
		w.wait(4 * time.Second)
		w.perSecond = 0
	}},
	{name: "all requests are refused", v2: behaviour{refuses: 1}},
	{name: "slow responses", v2: behaviour{latency: time.Second}, before: withRollout(func(r *autoscaling.Rollout) { r.MaxLatencyFactor = 2 })},
	{name: "requests hang", v2: behaviour{hangs: true}},
	{name: "workers count failed tasks", witness: busyCheck, v2: behaviour{fails: 1}},
	{name: "a worker does not answer", witness: busyCheck, v2: behaviour{isSilent: true}},
	{name: "a rule counts failed tasks", witness: ruleCounters, v2: behaviour{fails: 1}},
	{name: "a watched group fails", witness: watchedGroup, v2: behaviour{fails: 1}},
	{name: "the machine is frozen", v2: behaviour{isFrozen: true}},
	{name: "nobody approves", before: withRollout(needsApproval), during: func(w *deployWorld) {
		w.wait(time.Minute)
		w.skip(autoscaling.ApprovalTimeout)
	}},
	{name: "no host has capacity", before: withHost(2, "desired=2 min-healthy=100 max-healthy=150"), during: func(w *deployWorld) {
		w.wait(time.Minute)
		w.skip(time.Hour)
	}},
	{name: "an exclusive group lacks the image", v2: behaviour{isMissing: true}, before: func(w *deployWorld) {
		withHost(2, "desired=1 max=1")(w)
		w.edit(func(g *autoscaling.GroupSpec) { g.Exclusive = true })
	}},
	{name: "no automatic rollback", v2: behaviour{fails: 1}, before: withRollout(func(r *autoscaling.Rollout) { r.AutoRollback = false })},
	{name: "a person cancels", during: func(w *deployWorld) {
		w.wait(10 * time.Second)
		w.request("cancel", w.Ops.CancelRefresh)
	}},
	{name: "a person rolls back", during: func(w *deployWorld) {
		w.finish()
		w.request("rollback", w.Ops.RollbackGroup)
	}},
	{name: "another version follows", during: func(w *deployWorld) {
		w.wait(40 * time.Second)
		w.release("v3", behaviour{})
	}},
	{name: "the old version no longer starts", during: func(w *deployWorld) {
		w.wait(40 * time.Second)
		w.failLaunchesOf("v1")
		w.request("rollback", w.Ops.RollbackGroup)
		w.wait(10 * time.Second)
		w.skip(2 * time.Hour)
	}},
}

func (s deployStory) tell(t *testing.T) string {
	w := newDeployWorld(t, 1, s.witness, "desired=2")
	if s.before != nil {
		s.before(w)
	}
	w.release("v2", s.v2)
	if s.during != nil {
		s.during(w)
	}
	w.finish()
	return "# " + s.name + "\n" + w.text.String()
}

// The stories have each way in which a refresh ends. A line has the time, the images in service, and the refresh.
func TestDeploysEndAsTheirStoriesTell(t *testing.T) {
	for name, stories := range map[string][]deployStory{"successes": successes, "failures": failures, "trials": trials} {
		var told []string
		for _, s := range stories {
			told = append(told, s.tell(t))
		}
		got := strings.Join(told, "\n")
		file := filepath.Join("testdata", "deploy-"+name+".txt")
		if *update {
			if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(strings.Split(string(want), "\n"), strings.Split(got, "\n")); d != "" {
			t.Errorf("%s has changed (-want +got); -update writes it:\n%s", file, d)
		}
	}
}
