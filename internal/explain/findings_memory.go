package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
)

// KindMemoryGrows is the kind of finding about a need that has doubled within one version.
const KindMemoryGrows = "MEMORY_GROWS"

// KindHostOverfull is the kind of finding about a host that is short of memory, and on which nobody can give way.
const KindHostOverfull = "HOST_OVERFULL"

func (f *finder) overfullHost(h *autoscaling.Host) {
	missing := admission.OverfullMiB(f.Reader, h, f.now)
	if missing == 0 {
		return
	}
	name := h.Provider + "/" + h.ID
	f.add(Finding{
		Kind: KindHostOverfull, Severity: Warning, Resource: autoscaling.HostResource(h.Provider, h.ID),
		Problem: fmt.Sprintf("host %s is nearly out of memory, and lacks %d MiB for what its containers use and need", name, missing),
		Cause:   "none of its instances can give way: each is within its group's floor, behind a pool, exclusive, protected or paused",
		Next:    "if the memory runs out, the kernel kills a container",
		Advice:  "add memory or a host, lower a minSize, or limit the service that uses too much",
		Command: asctl("default", "host", "describe", name),
	})
}

func (f *finder) memoryGrows(g *autoscaling.Group) {
	if g.MemoryNeed == nil || !g.MemoryNeed.Grows() || g.State == autoscaling.GroupDeleting {
		return
	}
	need := admission.MeasuredNeed(g, assess.ConfigurationOf(f.Reader, g))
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
