package explain

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// newSite is a story whose group has a probe, and whose program has an image and a memory limit.
func newSite(t *testing.T) *story {
	s := newStory(t)
	s.Write(func(tx *fsm.Tx) {
		v := *tx.ConfigurationVersion(tx.ConfigurationByID("default", "app").UID, 1)
		v.Template.Image = "shop:2"
		v.Template.MemoryMiB = 64
		tx.PutConfigurationVersion(&v)
		tx.ChangeGroup(s.Group("web").UID, func(g *autoscaling.Group) bool {
			g.HealthCheck.Types = []autoscaling.HealthType{autoscaling.HealthProvider, autoscaling.HealthProbe}
			g.HealthCheck.Probe = &autoscaling.Probe{HTTPPath: "/up"}
			return true
		})
	})
	return s
}

// launchUntilChecked launches one more instance, and returns it when it waits for its probe.
func (s *story) launchUntilChecked() *autoscaling.Instance {
	n := s.Group("web").Desired + 1
	s.want(n)
	for s.nth(int(n)).Step != autoscaling.StepCheck {
		s.Step()
	}
	return s.nth(int(n))
}

func (s *story) failProbe(i *autoscaling.Instance, message string) {
	s.Write(func(tx *fsm.Tx) {
		reports.RecordProbe(tx, reports.Health{Group: i.Group, Instance: i.ID, Message: note.Text(message)})
	})
}

func (s *story) endMachine(i *autoscaling.Instance, message string) {
	s.Write(func(tx *fsm.Tx) {
		reports.RecordMachineGone(tx, reports.MachineGone{Group: i.Group, Instance: i.ID, Message: note.Text(message)})
	})
}

func (s *story) overview(statuses ...autoscaling.RuleStatus) Explanation {
	r, g := s.View().Reader, s.Group("web")
	e := Group(r, g, s.Now, statuses...)
	e.AddFindings(g, GroupFindings(r, g, s.Now))
	return e
}

func overviewText(e Explanation) string {
	text := strings.Join(e.Overview, "\n") + "\n"
	if e.Advice != "" {
		text += "  advice: " + e.Advice + "\n"
	}
	if e.Command != "" {
		text += "  command: " + e.Command + "\n"
	}
	return text
}

func pullFails(message string) func(*story) {
	return func(s *story) {
		s.LaunchFails = func(*autoscaling.Instance) string { return message }
		s.want(1)
		s.Drive()
	}
}

func checkFails(message string) func(*story) {
	return func(s *story) {
		s.failProbe(s.launchUntilChecked(), message)
		s.Advance(ordinaryStartTime)
	}
}

func exitsAtStart(message string) func(*story) {
	return func(s *story) {
		s.endMachine(s.launchUntilChecked(), message)
		s.Drive()
	}
}

func exitsInService(message string) func(*story) {
	return func(s *story) {
		s.want(1)
		s.Drive()
		s.Advance(time.Hour)
		s.endMachine(s.nth(1), message)
		s.Drive()
	}
}

func listenerDies(s *story) {
	s.want(1)
	s.Drive()
	s.failProbe(s.nth(1), refusal)
}

const (
	refusal = "10.0.0.1:8080: connect: connection refused"
	logs    = "asctl instance logs web --tail 20"
)

// The messages are those of the providers and the probe.
var mistakes = []struct {
	name                      string
	happen                    func(*story)
	sentence, advice, command string
}{
	{
		"a tag that does not exist", pullFails("host h1: pull shop:2: manifest for shop:2 not found: manifest unknown"),
		"Image shop:2 cannot be pulled", "`image`", "asctl configuration update app --image IMAGE",
	},
	{
		"a private image", pullFails("host h1: pull shop:2: denied (set imagePullSecret): pull access denied for shop"),
		"Image shop:2 cannot be pulled", "`imagePullSecret`", "asctl configuration update app --image IMAGE",
	},
	{
		"a broken download", pullFails("host h1: pull shop:2: unexpected EOF"),
		"Image shop:2 cannot be pulled", "reaches the registry", "asctl configuration describe app",
	},
	{
		"an engine that is down", pullFails("host h1: dial tcp 10.0.0.9:2376: connect: connection refused"),
		"host h1: dial", "", "asctl activity list web",
	},
	{
		"a wrong command", pullFails(`host h1: start: exec: "gunicron": executable file not found in $PATH`),
		"cannot be started", "`command`", "asctl configuration describe app",
	},
	{"a wrong port or address", checkFails(refusal), "Nothing accepts connections on port 8080", "`ports`", logs},
	{"a wrong path", checkFails("GET /up answered 404 Not Found"), "GET /up answered 404", "`healthCheck.probe.http`", logs},
	{"a check that needs the database", checkFails("GET /up answered 503 Service Unavailable"), "503", "database", logs},
	{
		"too little memory", exitsAtStart("exit status 137; out of memory: its limit is 64 MiB"),
		"memory limit of 64 MiB", "`memoryMib`", "asctl configuration update app --memory-mib 128",
	},
	{
		"a wrong secret", exitsAtStart(`exit status 1; last output: "connection refused: password authentication failed"`),
		"password authentication failed", "the secret's value", logs,
	},
	{
		"output that reads like another error", exitsAtStart(`exit status 1; last output: "out of memory"`),
		"exited with status 1", "log", logs,
	},
	{
		"a database that is away", exitsInService(`exit status 1; last output: "[Errno 111] Connection refused"`),
		"Connection refused", "its database", logs,
	},
	{"a worker that is killed", exitsInService("signal: killed"), "was killed", "SIGKILL", logs},
	{
		"an exit long after a child was killed", exitsAtStart("exit status 2; one of its processes had run out of memory"),
		"exited with status 2", "log", logs,
	},
	{"a listener that has died", listenerDies, "no longer accepts connections on port 8080", "log", logs},
	{"a script from Windows", exitsAtStart(`exit status 1; last output: "exec /start.sh: no such file or directory"`),
		"/start.sh", "CRLF", logs},
	{"an image for another CPU", exitsAtStart(`exit status 1; last output: "exec /app: exec format error"`),
		"exec format error", "--platform", logs},
	{"a full heap", exitsAtStart(`exit status 134; last output: "FATAL ERROR: JavaScript heap out of memory"`),
		"heap out of memory", "`memoryMib`", logs},
	{"a missing module", exitsAtStart(`exit status 3; last output: "ModuleNotFoundError: No module named 'shop'"`),
		"No module named", "Add the module", logs},
	{"a program that forks", exitsAtStart("exit status 0"), "status 0", "foreground", logs},
}

func TestFirstSentenceNamesTheCause(t *testing.T) {
	var all strings.Builder
	for _, m := range mistakes {
		s := newSite(t)
		m.happen(s)
		e := s.overview()
		isRight := strings.Contains(e.Overview[0], m.sentence) && strings.Contains(e.Advice, m.advice)
		if !isRight || e.Command != m.command {
			t.Errorf("%s:\n%s", m.name, overviewText(e))
		}
		if n := strings.Count(strings.Join(e.Overview, " "), m.sentence); n != 1 {
			t.Errorf("%s: the cause is told %d times:\n%s", m.name, n, overviewText(e))
		}
		found := GroupFindings(s.View().Reader, s.Group("web"), s.Now.Add(startPatience))
		for _, f := range found {
			if f.Cause != e.Overview[0] || strings.Replace(f.Command, "/i-00000000000000001", "", 1) != m.command {
				t.Errorf("%s: doctor differs:\n%s", m.name, findingsText(found))
			}
		}
		fmt.Fprintf(&all, "## %s\n\n%s\n%s\n", m.name, overviewText(e), findingsText(found))
	}
	golden(t, "mistakes.txt", all.String())
}

func TestAStartIsNoProblem(t *testing.T) {
	s := newSite(t)
	s.failProbe(s.launchUntilChecked(), refusal)
	if e := s.overview(); e.Overview[0] != "Group web has 0 instances in service and 1 starting." || e.Command != "" {
		t.Errorf("the first instance:\n%s", overviewText(e))
	}
	s.Drive()
	s.failProbe(s.launchUntilChecked(), refusal)
	s.Advance(startPatience / 2)
	if e := s.overview(); e.Command != "" {
		t.Errorf("the second instance:\n%s", overviewText(e))
	}
	s.Advance(startPatience)
	if e := s.overview(); e.Command != logs {
		t.Errorf("a second instance that is late:\n%s", overviewText(e))
	}
}

func TestAnExitCountsBeforeTheRefusalsOfTheNextLaunch(t *testing.T) {
	s := newSite(t)
	exitsAtStart("exit status 3")(s)
	s.Advance(time.Minute)
	s.Step()
	for s.nth(2).Step != autoscaling.StepCheck {
		s.Step()
	}
	s.failProbe(s.nth(2), refusal)
	s.Advance(ordinaryStartTime)
	if e := s.overview(); !strings.Contains(e.Overview[0], "status 3") {
		t.Error(overviewText(e))
	}
}

func TestACrashIsForgotten(t *testing.T) {
	s := newSite(t)
	exitsInService("exit status 1")(s)
	s.Advance(crashToldFor)
	if e := s.overview(); e.Overview[0] != "Group web has 1 instance in service." || e.Command != "" {
		t.Error(overviewText(e))
	}
}

func TestOverviewOfAHealthyGroupHasUnits(t *testing.T) {
	s := newSite(t)
	s.want(3)
	s.Drive()
	s.Write(func(tx *fsm.Tx) {
		cpu := autoscaling.Metric{Source: autoscaling.MetricSourceProvider, Name: autoscaling.MetricCPU}
		tx.PutRule(&autoscaling.Rule{
			Meta: autoscaling.Meta{UID: "r", Namespace: "default", ID: "cpu"}, Group: s.Group("web").UID,
			TargetTracking: &autoscaling.TrackingRule{Metric: cpu, Target: 80},
		})
	})
	status := autoscaling.RuleStatus{Wins: true}
	status.Recommendation = autoscaling.Recommendation{Rule: "cpu", Value: 74.2, Capacity: 3}
	const want = "Group web has 3 instances in service.\n" +
		"CPU is at 74 % on 3 instances, and the target is 80 %.\n" +
		"The desired size is 3 because rule cpu asks for that many.\n"
	if got := overviewText(s.overview(status)); got != want {
		t.Error(got)
	}
}

func TestAdviceOnADependencyFollowsWhatIsMissing(t *testing.T) {
	for _, c := range []struct {
		message  note.Note
		severity Severity
		advice   string
	}{
		{note.All(note.Text("host h1: pull shop:2: unexpected EOF")), Warning, "`imagePullSecret`"},
		{note.All(note.SecretMissing("login")), Error, "Create the secret"},
		{note.All(note.PoolProblem("edge", "db", "it is not configured")), Error, "pool db in `asserver.yaml`"},
		{note.All(note.ListProblem("pg", "app", "no route")), Error, "`accessLists`"},
	} {
		s := newSite(t)
		s.want(1)
		s.Drive()
		s.Write(func(tx *fsm.Tx) { reports.RecordDependencies(tx, s.Group("web").UID, c.message) })
		found := GroupFindings(s.View().Reader, s.Group("web"), s.Now)
		if len(found) != 1 || found[0].Severity != c.severity || !strings.Contains(found[0].Advice, c.advice) {
			t.Errorf("%s: %s", c.message, findingsText(found))
		}
	}
}

func TestACheckOnASilentHostAdvisesTheHost(t *testing.T) {
	s := newSite(t)
	s.want(1)
	s.Drive()
	s.failProbe(s.nth(1), "no answer within 1s")
	s.Write(func(tx *fsm.Tx) {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", UnreachableSince: tx.Now()})
		i := *s.nth(1)
		i.Host = "h1"
		tx.PutInstance(&i)
	})
	found := GroupFindings(s.View().Reader, s.Group("web"), s.Now.Add(failingAfter))
	for _, f := range found {
		if f.Command != "asctl host describe sim/h1" {
			t.Error(findingsText(found))
		}
	}
	if e := s.overview(); len(found) == 0 || !strings.HasPrefix(e.Overview[0], "Host h1 does not respond") {
		t.Errorf("%d findings:\n%s", len(found), overviewText(e))
	}
}

func TestAWorkerThatHasFinishedIsNoProblem(t *testing.T) {
	s := newSite(t)
	s.want(1)
	s.Drive()
	s.Advance(time.Hour)
	i := s.nth(1)
	s.Write(func(tx *fsm.Tx) { lifecycle.EndMachineFor(tx, i.Group, i.ID, note.MachineFinished("exit status 0")) })
	s.Drive()
	if e := s.overview(); e.Overview[0] != "Group web has 1 instance in service." || e.Command != "" {
		t.Error(overviewText(e))
	}
}
