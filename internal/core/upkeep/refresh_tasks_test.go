package upkeep_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// queueModel has workers that take tasks from one queue, and count them as RQ or as Sidekiq does.
type queueModel struct {
	deployment
	random    *rand.Rand
	isSidekiq bool
	// failing is the share of tasks that a version fails. One that fails all is ten times as fast.
	failing  map[int32]float64
	speed    int                   // tasks of a worker in a second
	arrivals func(second int) int  // deploys start at second 0
	isBlind  func(second int) bool // the leader reads nothing, and the next one has no history

	second, waiting int
	byWorker        map[autoscaling.InstanceID]autoscaling.TaskCounts
	all, reported   autoscaling.TaskCounts
	failures, tenth int // of new versions, and the second of the tenth
	history         judge.TaskHistory
}

func newQueueModel(t *testing.T, seed uint64, workers int) *queueModel {
	m := &queueModel{
		deployment: newDeployment(t, fmt.Sprint("desired=", workers), nil), random: rand.New(rand.NewPCG(seed, 1)),
		failing: map[int32]float64{}, speed: 1, second: -60,
		arrivals: func(int) int { return 0 }, isBlind: func(int) bool { return false },
		byWorker: map[autoscaling.InstanceID]autoscaling.TaskCounts{},
	}
	m.edit(func(g *autoscaling.GroupSpec) {
		g.Balancers = nil
		g.Rollout = new(autoscaling.DefaultRollout())
		g.Rollout.OnChange = true
	})
	m.Write(func(tx *fsm.Tx) {
		load := &autoscaling.LoadRule{Metric: autoscaling.Metric{Source: "queue"}, PerInstance: 1, Failed: "f", Ended: "e"}
		rule := &autoscaling.Rule{Group: m.Group("web").UID, Load: load}
		rule.Namespace = "default"
		rule.ID = "queue"
		rule.UID = tx.NewUID()
		tx.PutRule(rule)
	})
	return m
}

// runTasks lets each worker run for a second, and returns what the counters show then.
func (m *queueModel) runTasks() (shown autoscaling.TaskCounts) {
	for i := range m.View().Instances(m.Group("web").UID) {
		if i.State != autoscaling.InService {
			continue
		}
		tasks := min(m.speed, m.waiting)
		if m.failing[i.Version] == 1 {
			tasks = min(10*m.speed, m.waiting)
		}
		m.waiting -= tasks
		done := autoscaling.TaskCounts{Ended: int64(tasks)}
		for range tasks {
			if m.random.Float64() < m.failing[i.Version] {
				done.Failed++
			}
		}
		if i.Version > 1 && m.failures < 10 {
			m.failures += int(done.Failed)
			m.tenth = m.second
		}
		m.all = m.all.Plus(done)
		m.byWorker[i.ID] = m.byWorker[i.ID].Plus(done)
		shown = shown.Plus(m.byWorker[i.ID])
	}
	if m.second%10 == 0 {
		m.reported = m.all
	}
	if m.isSidekiq {
		return m.reported
	}
	return shown
}

func (m *queueModel) passSecond() {
	m.waiting += m.arrivals(m.second)
	reading := autoscaling.CounterReading{CountersID: 1, Totals: m.runTasks()}
	m.second++
	m.Advance(time.Second)
	if m.isBlind(m.second) {
		m.history = judge.TaskHistory{}
	} else {
		m.history = m.history.With(reading, m.Now, m.Group("web").Refresh)
	}
	if m.Group("web").Refresh.Runs() {
		m.decide(plan.Outside{Seen: judge.Observations{Counters: &m.history}})
	}
	m.answerAll()
}

// decide takes all decisions that are due.
func (d deployment) decide(outside plan.Outside) {
	group := d.Group("web").UID
	for isBusy := true; isBusy; {
		for _, portion := range upkeep.Portions(d.View().Reader, d.Platform, group, d.Now, nil) {
			d.Write(portion)
		}
		due := plan.Look(d.View().Reader, group, d.Now, outside).Decisions
		for _, decision := range due {
			d.MustDo(func(tx *fsm.Tx) error { return decision.Apply(tx, d.Ops) })
		}
		isBusy = len(due) > 0
	}
}

// answerAll lets each instance that launches or leaves take one step.
func (d deployment) answerAll() {
	for i := range d.View().Instances(d.Group("web").UID) {
		if i.State != autoscaling.InService && i.State != autoscaling.Initial {
			d.Write(func(tx *fsm.Tx) { controltest.Answer(tx, d.Ops, i) })
		}
	}
}

// deploy returns how the refresh to the image has ended.
func (m *queueModel) deploy(image string) string {
	for m.second < 0 {
		m.passSecond()
	}
	m.Exec("update-configuration web image=" + image)
	m.failures = 0
	for m.passSecond(); m.Group("web").Refresh.Runs() && m.second < 900; m.passSecond() {
		isBad := m.failing[2] == 1 && m.failures >= 10
		if isBad && m.Group("web").Refresh.Advances() && m.second == m.tenth+60 {
			return "no rollback a minute after the tenth failure"
		}
	}
	f := m.Group("web").Refresh
	return fmt.Sprintf("%s: %s", f.State, f.Message())
}

func burst(at, tasks int) func(int) int {
	return func(second int) int {
		if second == at {
			return tasks
		}
		return 0
	}
}

// burstWhileBaking sends tasks once, that long before the bake time ends.
func (m *queueModel) burstWhileBaking(left time.Duration, tasks int) func(int) int {
	return func(int) int {
		if g := m.Group("web"); g.Refresh.Is(autoscaling.RefreshBaking) && g.RefreshWaitEnd().Sub(m.Now) == left {
			return tasks
		}
		return 0
	}
}

func TestAVersionThatFailsItsTasksIsRolledBack(t *testing.T) {
	const rollsBack = `^ROLLED_BACK: \d+ of \d+ tasks failed, against \d+ of \d+ before the refresh`
	stream := func(int) int { return 3 }
	for name, c := range map[string]struct {
		prepare func(m *queueModel)
		want    string
	}{
		"a stream": {func(m *queueModel) { m.arrivals = stream }, rollsBack},
		"a fifth fails anyway": {func(m *queueModel) {
			m.arrivals = stream
			m.failing[1] = 0.2
		}, rollsBack},
		"old workers do most tasks until they leave": {func(m *queueModel) {
			m.arrivals = func(int) int { return 300 }
			m.speed = 100
		}, rollsBack},
		"ten tasks in the last second": {func(m *queueModel) { m.arrivals = m.burstWhileBaking(time.Second, 10) },
			"^ROLLED_BACK: 10 of 10 tasks failed, against 0 of 0"},
		"a stream that begins beside the canary": {func(m *queueModel) {
			m.arrivals = func(second int) int { return 100 * min(1, max(0, second-20)) }
		}, rollsBack},
		"nine tasks": {func(m *queueModel) { m.arrivals = m.burstWhileBaking(20*time.Second, 9) }, "^SUCCESSFUL: $"},
		"the queue empties between two leaders": {func(m *queueModel) {
			m.arrivals = burst(50, 200)
			m.isBlind = func(second int) bool { return second >= 50 && second < 85 }
		}, rollsBack},
		"each leader sees five failures": {func(m *queueModel) {
			m.arrivals = func(second int) int { return burst(48, 5)(second) + burst(62, 5)(second) }
			m.isBlind = func(second int) bool { return second == 61 }
		}, "^ROLLED_BACK: 10 of 10 "},
		"counters that cannot be read": {func(m *queueModel) { m.isBlind = func(int) bool { return true } },
			"^SUCCESSFUL: .* could not be read"},
		"errors are not compared": {func(m *queueModel) {
			m.arrivals = m.burstWhileBaking(20*time.Second, 200)
			m.editRollout(func(r *autoscaling.Rollout) { r.MaxErrorPercent = 100 })
		}, "^SUCCESSFUL: $"},
		"a second bad version after a rollback": {func(m *queueModel) {
			m.arrivals = m.burstWhileBaking(20*time.Second, 200)
			m.failing[3] = 1
			m.deploy("v3")
		}, rollsBack},
	} {
		for _, isSidekiq := range []bool{false, true} {
			m := newQueueModel(t, 1, 3)
			m.isSidekiq = isSidekiq
			m.failing[2] = 1
			c.prepare(m)
			if got := m.deploy("v2"); !regexp.MustCompile(c.want).MatchString(got) {
				t.Errorf("%s, Sidekiq %t: got %s, want %s", name, isSidekiq, got, c.want)
			}
		}
	}
}

// The leader has seen at most a few tasks, so nothing says that the failures beside the canary are not the old workers'.
func TestAFixIsNotBlamedForOldWorkersWithoutAHistory(t *testing.T) {
	for _, earlier := range []int{0, 1, 4} {
		for _, isSidekiq := range []bool{false, true} {
			m := newQueueModel(t, 1, 3)
			m.isSidekiq = isSidekiq
			m.failing[1] = 1
			m.arrivals = func(second int) int {
				if second >= 5 {
					return 100
				}
				return burst(-50, earlier)(second)
			}
			if got := m.deploy("v2"); got != "SUCCESSFUL: " {
				t.Errorf("after %d tasks, Sidekiq %t: %s", earlier, isSidekiq, got)
			}
		}
	}
}

func TestGoodVersionsAreNotRolledBackForFailedTasks(t *testing.T) {
	var rolledBack []string
	for seed := range uint64(200) {
		m := newQueueModel(t, seed, 1+int(seed%5))
		m.isSidekiq = seed%2 == 0
		m.speed = 1 + m.random.IntN(20)
		m.failing[1] = min(0.2, 0.25*m.random.Float64())
		m.failing[2] = m.failing[1]
		size := 10 + m.random.IntN(300)
		during := burst(m.random.IntN(70), size)
		switch seed % 3 {
		case 0: // a stream
			m.arrivals = func(int) int { return m.random.IntN(2 + size/20) }
		case 1: // the first tasks that this leader sees
			m.arrivals = during
		case 2: // a fix, hours after the version has failed its last tasks
			m.failing[1] = 1
			m.arrivals = func(second int) int { return burst(-55, size)(second) + during(second) }
			for m.second < -1 {
				m.passSecond()
			}
			m.Advance(5 * time.Hour)
		}
		if got := m.deploy("v2"); got != "SUCCESSFUL: " {
			rolledBack = append(rolledBack, fmt.Sprintf("seed %d: %s", seed, got))
		}
	}
	t.Logf("%d of 200 did not succeed: %q", len(rolledBack), rolledBack[:min(5, len(rolledBack))])
	if len(rolledBack) > 1 {
		t.Fail()
	}
}
