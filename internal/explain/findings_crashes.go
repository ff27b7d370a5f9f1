package explain

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// KindCrashing is the kind of finding for a group whose replacements exit like the instances before them.
const KindCrashing = "INSTANCES_CRASHING"

const (
	// minCrashRounds is how many instances must have exited, each after the one before it was replaced.
	minCrashRounds = 3
	// steadyAfter is how long an instance is in service before it shows that the group can work.
	steadyAfter = time.Minute
)

// crashing adds a finding that lasts as long as a crash loop does. The findings about the group's capacity come and go
// with each instance, so none of them lasts long enough for an alert.
func (f *finder) crashing(g *autoscaling.Group) {
	if isGoing(g) || !f.hasLostLately(g) {
		return
	}
	crashed := recentCrashes(f.Reader, g, f.now)
	var rounds []*autoscaling.Instance // the latest first
	for _, i := range crashed {
		isEarlier := len(rounds) == 0 || i.UnhealthySince() <= rounds[len(rounds)-1].CreateTime
		if isEarlier && crashOf(f.Reader, g, i).origin == fromProgram {
			rounds = append(rounds, i)
		}
	}
	if len(rounds) < minCrashRounds {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindCrashing, Severity: Error, Resource: name, Group: name,
		Problem: "the program of group " + g.ID + " keeps exiting: " + describeCrashes(crashed, f.now),
		Next:    "the service replaces each instance that exits, with a pause if they exit soon after they start",
	}
	if f.hasSteadyInstance(g) {
		found.Severity = Warning
	}
	found.explainBy(crashOf(f.Reader, g, rounds[0]))
	f.add(found)
}

// hasLostLately spares an idle group the search through its instances.
func (f *finder) hasLostLately(g *autoscaling.Group) bool {
	for i := range f.FinalInstances(g.UID) { // the newest first
		return f.now.Sub(i.EndTime) < crashToldFor
	}
	return false
}

func (f *finder) hasSteadyInstance(g *autoscaling.Group) bool {
	for i := range f.Instances(g.UID) {
		serves := i.State == autoscaling.InService && i.Health != autoscaling.HealthUnhealthy
		if serves && f.now.Sub(i.StateTime) >= steadyAfter {
			return true
		}
	}
	return false
}

// describeCrashes words the result of recentCrashes.
func describeCrashes(crashed []*autoscaling.Instance, now autoscaling.Time) string {
	return fmt.Sprintf("%s failed in service in the last %.0f minutes, most recently %s ago",
		countOf(len(crashed), "instance"), crashToldFor.Minutes(), formatDuration(now.Sub(crashed[0].UnhealthySince())))
}
