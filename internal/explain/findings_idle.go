package explain

import "github.com/asctl/as/internal/autoscaling"

// Kinds of findings about parking and sleeping.
const (
	KindWarmWithoutBalancer = "WARM_POOL_WITHOUT_BALANCER"
	KindSleepIgnoresLoad    = "SLEEP_IGNORES_LOAD"
)

// idleWork adds the settings with which parking or sleeping leaves jobs undone.
func (f *finder) idleWork(g *autoscaling.Group) {
	add := func(kind, problem, next, flag string) {
		name := autoscaling.GroupResource(g.Namespace, g.ID)
		f.add(Finding{
			Kind: kind, Severity: Warning, Resource: name, Group: name, Problem: problem, Next: next,
			Command: asctl(g.Namespace, "group", "update", g.ID, flag),
		})
	}
	if g.State == autoscaling.GroupActive && g.ParksWorkers() {
		add(KindWarmWithoutBalancer, autoscaling.WorkersWarning, g.WorkersAdvice(), "--warm-pool-size 0")
	}
	for rule := range f.Rules(g.UID) {
		if problem := autoscaling.SleepWarning(&g.GroupSpec, rule); problem != "" && g.HoldsRequests() {
			add(KindSleepIgnoresLoad, problem, "work waits until a request wakes the group", "--idle-time 0s")
		}
	}
}
