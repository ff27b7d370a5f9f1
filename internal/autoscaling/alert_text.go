package autoscaling

import (
	"fmt"
	"strings"

	"github.com/asctl/as/internal/autoscaling/text"
)

const (
	maxAlertSubject = 200 // bytes
	alertTimeLayout = "2006-01-02 15:04 UTC"
)

// Subject returns one line that names the cluster and the first finding.
func (a *Alert) Subject() string {
	var label string
	var first AlertFinding
	switch {
	case len(a.Began) > 0:
		label = worstOf(a.Began).String()
		first = a.Began[0]
	case len(a.Lasting) > 0:
		label = "STILL " + worstOf(a.Lasting).String()
		first = a.Lasting[0]
	case len(a.Ended) > 0:
		label = "RESOLVED"
		first = a.Ended[0]
	default:
		return fmt.Sprintf("[%s] Too many alerts: %s held back", a.Cluster, countFindings(a.HeldBack))
	}
	more := ""
	if n := len(a.Began) + len(a.Lasting) + len(a.Ended) + int(a.Omitted) - 1; n > 0 {
		more = fmt.Sprintf(" (and %d more)", n)
	}
	problem := strings.TrimSuffix(first.Problem, ".")
	// Problems such as "The group is paused" do not say which group.
	if _, id, _ := strings.Cut(shortResource(first.Resource), "/"); !strings.Contains(problem, id) {
		problem = shortResource(first.Resource) + ": " + problem
	}
	return text.Short(fmt.Sprintf("[%s] %s: %s", a.Cluster, label, problem), maxAlertSubject-len(more)) + more
}

// Text returns the findings as `asctl doctor` prints them, with an empty line between two.
func (a *Alert) Text() string {
	var parts []string
	for _, f := range a.Began {
		parts = append(parts, f.describe(f.Severity.String()))
	}
	for _, f := range a.Lasting {
		parts = append(parts, f.describe("STILL "+f.Severity.String()))
	}
	for _, f := range a.Ended {
		parts = append(parts, f.heading("RESOLVED")+"\n  was:  "+f.Problem)
	}
	if a.Omitted > 0 {
		parts = append(parts, fmt.Sprintf("Not listed here: %s. Run: asctl doctor -A", countFindings(a.Omitted)))
	}
	if a.HeldUntil != 0 {
		parts = append(parts, a.describeLimit())
	}
	return strings.Join(parts, "\n\n") + "\n"
}

func (a *Alert) describeLimit() string {
	held := "Further findings are"
	if a.HeldBack > 0 {
		held = countFindings(a.HeldBack) + ", and any that follow, are"
	}
	return fmt.Sprintf("This target has reached its limit of %d messages an hour. %s held back until %s. Run: asctl doctor -A",
		MaxAlertsPerHour, held, a.HeldUntil.Std().UTC().Format(alertTimeLayout))
}

func (f AlertFinding) heading(label string) string {
	heading := label + "  " + shortResource(f.Resource) + "  " + f.Kind
	if rest, isInNamespace := strings.CutPrefix(f.Resource, "namespaces/"); isInNamespace {
		namespace, _, hasMore := strings.Cut(rest, "/")
		if hasMore && namespace != DefaultNamespace {
			heading += "  in namespace " + namespace
		}
	}
	if f.Since != 0 {
		heading += "  since " + f.Since.Std().UTC().Format(alertTimeLayout)
	}
	return heading
}

func (f AlertFinding) describe(label string) string {
	problem := f.Problem
	if f.Others > 0 {
		problem += fmt.Sprintf(" (and %d more of this kind)", f.Others)
	}
	s := f.heading(label)
	lines := [][2]string{{"what", problem}, {"why", f.Cause}, {"next", f.Next}, {"fix", f.Advice}, {"do", f.Command}}
	for _, line := range lines {
		if line[1] != "" {
			s += fmt.Sprintf("\n  %-5s %s", line[0]+":", line[1])
		}
	}
	return s
}

// shortResource turns a full name into the one that asctl shows, such as "instance/web/i-1".
func shortResource(name string) string {
	segments := strings.Split(name, "/")
	switch {
	case name == NamespaceResource("-"), len(segments) < 2:
		return "cluster"
	case segments[0] != "namespaces", len(segments) < 4:
		return nounOf(segments[0]) + "/" + strings.Join(segments[1:], "/")
	}
	short := nounOf(segments[len(segments)-2])
	for n := 3; n < len(segments); n += 2 {
		short += "/" + segments[n]
	}
	return short
}

// nounOf turns a collection such as "alarmTasks" into "alarm-task".
func nounOf(collection string) string {
	words := strings.NewReplacer("lifecycleHook", "hook", "Task", "-task", "Target", "-target")
	return words.Replace(strings.TrimSuffix(collection, "s"))
}

func worstOf(findings []AlertFinding) (worst AlertSeverity) {
	for _, f := range findings {
		worst = max(worst, f.Severity)
	}
	return worst
}

func countFindings(n int32) string {
	if n == 1 {
		return "1 finding"
	}
	return fmt.Sprintf("%d findings", n)
}

// SampleAlert returns the alert with which a target is tested.
func SampleAlert(cluster string, now Time) *Alert {
	return &Alert{Cluster: cluster, Began: []AlertFinding{{
		Severity: AlertWarning, Kind: "TEST", Resource: "cluster", Since: now,
		Problem: "This is a test, and nothing is wrong.",
		Cause:   "Someone has tested this notification target.",
		Next:    "Real alerts look like this one.",
		Command: "asctl doctor",
	}}}
}
