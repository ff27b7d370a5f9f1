package upkeep_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/test/tier"
)

// outcomeModel deals requests or tasks to the instances in service, which the leader reads every 2 s. Deploys start at second 0.
type outcomeModel struct {
	deployment
	random    *rand.Rand
	kind      outcome.Kind
	perSecond float64
	failing   func(i *autoscaling.Instance, second int) float64
	hangTime  time.Duration // for which the requests of a new instance stay open, from its start
	isTCP     bool

	second, failures, fifth int // failures are those of new versions
	totals                  map[autoscaling.InstanceID]outcome.Counts
	series                  map[autoscaling.InstanceID]outcome.Series
}

func newOutcomeModel(t *testing.T, seed uint64, kind outcome.Kind, size int) *outcomeModel {
	t.Helper()
	m := &outcomeModel{
		deployment: newDeployment(t, fmt.Sprint("desired=", size), nil), random: rand.New(rand.NewPCG(seed, 1)),
		kind: kind, perSecond: 1, second: -120,
		totals: map[autoscaling.InstanceID]outcome.Counts{}, series: map[autoscaling.InstanceID]outcome.Series{},
	}
	m.edit(func(g *autoscaling.GroupSpec) {
		g.Rollout = new(autoscaling.DefaultRollout())
		g.Rollout.OnChange = true
		if kind == outcome.Tasks {
			g.Balancers = nil
			g.BusyCheck = &autoscaling.BusyCheck{Command: []string{"busy"}, MaxBusyTime: time.Minute}
		}
	})
	m.Drive()
	return m
}

func byVersion(older, newer float64) func(*autoscaling.Instance, int) float64 {
	return func(i *autoscaling.Instance, _ int) float64 {
		if i.Version == 1 {
			return older
		}
		return newer
	}
}

func (m *outcomeModel) serving() []*autoscaling.Instance {
	return slices.DeleteFunc(slices.Collect(m.View().Instances(m.Group("web").UID)), func(i *autoscaling.Instance) bool {
		return i.State != autoscaling.InService || m.Group("web").IsFailing(i)
	})
}

func (m *outcomeModel) pass() {
	m.second += 2
	m.Advance(2 * time.Second)
	serving := m.serving()
	more := map[autoscaling.InstanceID]outcome.Counts{}
	for n := int(2*m.perSecond + m.random.Float64()); n > 0 && len(serving) > 0; n-- {
		i := serving[m.random.IntN(len(serving))]
		one := outcome.Counts{Ended: 1}
		if m.random.Float64() < m.failing(i, m.second) {
			one.Failed = 1
		}
		if i.Version > 1 && m.failures < 5 {
			m.failures += int(one.Failed)
			m.fifth = m.second
		}
		more[i.ID] = more[i.ID].Plus(one)
	}
	for _, i := range serving {
		hangs := i.Version > 1 && m.Now.Sub(i.StateTime) < m.hangTime
		if hangs {
			delete(more, i.ID)
		}
		m.totals[i.ID] = m.totals[i.ID].Plus(more[i.ID])
		if _, wasRead := m.series[i.ID]; !wasRead {
			more[i.ID] = m.totals[i.ID]
		}
		s := m.series[i.ID].With(i, more[i.ID], m.Now)
		s.Awaited = 0
		if hangs {
			s.Awaited = 1
		}
		m.series[i.ID] = s
	}
	all := slices.Collect(maps.Values(m.series))
	seen := judge.Observations{Requests: all, Tasks: all, SeesOnlyConnections: m.isTCP, Answers: map[autoscaling.InstanceID]judge.Answers{}}
	idle := autoscaling.BusyAnswer{State: autoscaling.Idle, Time: m.Now}
	for _, i := range serving {
		seen.Answers[i.ID] = judge.Answers{Last: idle, Fresh: idle}
	}
	m.decide(plan.Outside{Seen: seen, Outlier: m.report("").Outlier})
	if m.LaunchFails != nil {
		m.Drive()
	}
	for range 5 {
		m.answerAll()
	}
}

func (m *outcomeModel) report(autoscaling.UID) outcome.Report {
	var all []outcome.Series
	for _, i := range m.serving() {
		if s, wasRead := m.series[i.ID]; wasRead {
			all = append(all, s)
		}
	}
	return upkeep.ReportOutcomes(m.View().Reader, m.Group("web"), slices.Values(all), m.kind, m.Now)
}

func (m *outcomeModel) passUntil(second int) {
	for m.second < second {
		m.pass()
	}
}

// deploy returns how the refresh has ended. The leader changes at that second, unless it is 0.
func (m *outcomeModel) deploy(leaderChange int) string {
	m.passUntil(0)
	m.Exec("update-configuration web ports=80 image=v2")
	m.pass()
	for m.Group("web").Refresh.Advances() && m.second < 2000 {
		if m.second == leaderChange {
			clear(m.series)
		}
		m.pass()
	}
	f := m.Group("web").Refresh
	return fmt.Sprintf("%s: %s", f.State, f.Message())
}

var bothKinds = []outcome.Kind{outcome.Requests, outcome.Tasks}

func TestAVersionThatOnlyFailsIsRolledBackWithinAMinuteOfItsFifthFailure(t *testing.T) {
	for _, kind := range bothKinds {
		for n, perSecond := range []float64{1.0 / 30, 0.1, 1, 100} {
			for _, leaderChange := range []int{0, 2, 20} {
				m := newOutcomeModel(t, uint64(n), kind, 2)
				m.perSecond = perSecond
				m.failing = byVersion(0.1, 1)
				got := m.deploy(leaderChange)
				if !strings.HasPrefix(got, "ROLL") || !strings.Contains(got, string(kind)) || m.failures >= 5 && m.second > m.fifth+60 {
					t.Errorf("%.2f %s a second, a new leader at %d s: at %d s, %s", perSecond, kind, leaderChange, m.second, got)
				}
			}
		}
	}
}

func TestWhatOutcomesSayOfADeploy(t *testing.T) {
	outageFrom := func(start int) func(*autoscaling.Instance, int) float64 {
		return func(_ *autoscaling.Instance, second int) float64 { return min(1, max(0, float64(second-start))) }
	}
	for name, c := range map[string]struct {
		perSecond    float64
		failing      func(*autoscaling.Instance, int) float64
		leaderChange int
		want         string
	}{
		"a good version":                   {5, byVersion(0, 0), 0, "^SUCCESSFUL: $"},
		"a third fails":                    {20, byVersion(0, 0.33), 0, "^ROLL"},
		"more fail, but within the limit":  {100, byVersion(0, 0.03), 0, "^SUCCESSFUL: $"},
		"the old version fails":            {5, byVersion(1, 0), 0, "^SUCCESSFUL: $"},
		"no outcome":                       {0, byVersion(0, 1), 0, "^SUCCESSFUL: (too little traffic|no task has ended)"},
		"an outage from before the canary": {1, outageFrom(-2), 0, `^SUCCESSFUL: all \d+ \w+ of new instances failed, which is no proof`},
		"an outage beside the canary":      {20, outageFrom(20), 0, "^SUCCESSFUL"},
		"a new leader during the bake":     {20, byVersion(0.45, 0.45), 56, "^SUCCESSFUL: $"},
	} {
		for _, kind := range bothKinds {
			m := newOutcomeModel(t, 1, kind, 3)
			m.perSecond = c.perSecond
			m.failing = c.failing
			if got := m.deploy(c.leaderChange); !regexp.MustCompile(c.want).MatchString(got) {
				t.Errorf("%s, %s: at %d s, %s", name, kind, m.second, got)
			}
		}
	}
}

func TestADeployWaitsForTheTimeoutOfRequestsThatHang(t *testing.T) {
	for hangTime, want := range map[time.Duration]string{90 * time.Second: "ROLL", time.Hour: "none has had a response"} {
		m := newOutcomeModel(t, 1, outcome.Requests, 3)
		m.failing = byVersion(0, 1)
		m.hangTime = hangTime
		if got := m.deploy(0); !strings.Contains(got, want) {
			t.Errorf("with a timeout of %s: %s", hangTime, got)
		}
	}
}

func TestADeploySaysThatOnlyConnectionsHaveJudgedIt(t *testing.T) {
	m := newOutcomeModel(t, 1, outcome.Requests, 3)
	m.failing = byVersion(0, 0)
	m.isTCP = true
	if got := m.deploy(0); !strings.Contains(got, "only connections") {
		t.Error(got)
	}
}

func TestAFailingInstanceWhoseSuccessorCannotLaunchSaysSo(t *testing.T) {
	m := newOutcomeModel(t, 1, outcome.Requests, 2)
	m.perSecond = 5
	m.failLaunchesOf("v1")
	if m.breakOne() || !strings.Contains(m.findings(), "exit status 3") {
		t.Errorf("got %q", m.findings())
	}
}

func TestAtMostOneOf500GoodDeploysIsRolledBackForItsOutcomes(t *testing.T) {
	tier.Long(t)
	var rolledBack []string
	for seed := range uint64(500) {
		m := newOutcomeModel(t, seed, bothKinds[seed%2], 1+int(seed%5))
		usual := 0.2 * min(1, 1.25*m.random.Float64())
		m.perSecond = []float64{0.2, 1, 5, 30}[m.random.IntN(4)]
		m.failing = byVersion(usual, usual)
		switch seed / 2 % 4 {
		case 1:
			m.failing = byVersion(1, usual)
		case 2:
			m.perSecond = 1.0 / 30
		case 3:
			m.perSecond = 1
			start := -m.random.IntN(60)
			end := m.random.IntN(900)
			m.failing = func(_ *autoscaling.Instance, second int) float64 {
				if second > start && second < end {
					return 1
				}
				return usual
			}
		}
		if got := m.deploy(0); !strings.HasPrefix(got, "SUCCESSFUL") {
			rolledBack = append(rolledBack, fmt.Sprintf("seed %d: %s", seed, got))
		}
	}
	t.Logf("%d of 500 did not succeed: %q", len(rolledBack), rolledBack[:min(5, len(rolledBack))])
	if len(rolledBack) > 1 {
		t.Fail()
	}
}

func (m *outcomeModel) findings() (text string) {
	r := m.View().Reader
	noAnswer := func(*autoscaling.Instance) autoscaling.BusyAnswer { return autoscaling.BusyAnswer{} }
	for _, f := range explain.OutcomeFindings(r, r.Groups(""), noAnswer, m.report, m.Now) {
		text += fmt.Sprintln(f.Kind, f.Cause, f.Next, f.Advice)
	}
	return text
}

// breakOne lets an instance fail all its outcomes for two minutes, and reports whether it has left then.
func (m *outcomeModel) breakOne() (hasLeft bool) {
	broken := m.serving()[0].ID
	m.failing = func(i *autoscaling.Instance, _ int) float64 {
		if i.ID == broken {
			return 1
		}
		return 0
	}
	m.passUntil(m.second + 120)
	i := m.View().Instance(m.Group("web").UID, broken)
	return i == nil || i.State != autoscaling.InService
}

func TestAnInstanceThatFailsAloneIsReplacedOnceInAnHour(t *testing.T) {
	m := newOutcomeModel(t, 1, outcome.Requests, 3)
	m.perSecond = 5
	if !m.breakOne() || len(m.serving()) != 3 || m.findings() != "" {
		t.Fatalf("the first: %d serve, and the findings are %q", len(m.serving()), m.findings())
	}
	if m.breakOne() || !strings.Contains(m.findings(), "another one has failed within the hour") {
		t.Fatalf("the second: %q", m.findings())
	}
	m.Advance(time.Hour)
	if !m.breakOne() {
		t.Errorf("after an hour: %q", m.findings())
	}
}

func TestSomeFailingInstancesAreOnlyReported(t *testing.T) {
	for want, c := range map[string]struct {
		kind outcome.Kind
		edit func(*autoscaling.GroupSpec)
	}{
		"keepFailing":   {outcome.Requests, func(g *autoscaling.GroupSpec) { g.HealthCheck.KeepFailing = true }},
		"is suspended":  {outcome.Requests, func(g *autoscaling.GroupSpec) { g.Suspended = []autoscaling.Process{"REPLACE_UNHEALTHY"} }},
		"may have draw": {outcome.Tasks, func(*autoscaling.GroupSpec) {}},
	} {
		m := newOutcomeModel(t, 1, c.kind, 3)
		m.perSecond = 5
		m.edit(c.edit)
		if m.breakOne() || !strings.Contains(m.findings(), want) {
			t.Errorf("want %q, got %q", want, m.findings())
		}
	}
}

func TestTasksThatFailAfterADeployNameItsRollback(t *testing.T) {
	m := newOutcomeModel(t, 1, outcome.Tasks, 2)
	m.perSecond = 0
	m.failing = byVersion(0, 1)
	m.deploy(0)
	m.perSecond = 1
	m.passUntil(m.second + 20)
	if got := m.findings(); !strings.Contains(got, "TASKS_FAILING") || !strings.Contains(got, "asctl group rollback web") {
		t.Errorf("got %q", got)
	}
}
