package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/lifecycle"
)

// KindMemoryGrows is the kind of finding about a need that has doubled within one version.
const KindMemoryGrows = "MEMORY_GROWS"

func (f *finder) memoryGrows(g *autoscaling.Group) {
	if g.MemoryNeed == nil || !g.MemoryNeed.Grows() || g.State == autoscaling.GroupDeleting {
		return
	}
	need := lifecycle.MeasuredNeed(g, lifecycle.ConfigurationOf(f.Reader, g))
	if need == nil {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	f.add(Finding{
		Kind: KindMemoryGrows, Severity: Notice, Resource: name, Group: name, Since: need.Time,
		Problem: fmt.Sprintf("an instance of group %s needs %d MiB of memory, and needed %d MiB after the first day of its version",
			g.ID, need.MiB, need.FirstDayMiB),
		Cause:  "the program leaks memory, or holds more data",
		Next:   "AS limits and restarts nothing; fewer instances fit on a host, and a host group may rent more hosts",
		Advice: "fix the leak, replace instances regularly with maxInstanceLifetime, or limit them with memoryMib",
	})
}
