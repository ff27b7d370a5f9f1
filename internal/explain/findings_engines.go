package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about the engines and CPUs of hosts.
const (
	KindNoLiveRestore     = "HOST_NO_LIVE_RESTORE"
	KindWrongArchitecture = "WRONG_ARCHITECTURE"
)

// LiveRestoreFindings returns a finding for each host whose engine lacks live-restore. hosts has their ids by provider.
func LiveRestoreFindings(r fsm.Reader, hosts map[string][]string) []Finding {
	f := &finder{Reader: r}
	for provider, ids := range hosts {
		for _, id := range ids {
			h := r.Host(provider, id)
			if h == nil || h.Missing || h.IsSilent() {
				continue
			}
			reload := "sudo systemctl reload docker"
			if h.IsAdded() {
				reload = "ssh " + h.Added.Address + " " + reload
			}
			f.add(Finding{
				Kind: KindNoLiveRestore, Severity: Warning, Resource: autoscaling.HostResource(provider, id),
				Problem: fmt.Sprintf("a restart or an upgrade of Docker stops all containers on host %s/%s", provider, id),
				Cause:   "its engine runs without live-restore",
				Advice: `add "live-restore": true to /etc/docker/daemon.json on the host, and reload Docker, ` +
					"which stops no container; a member of a Swarm cannot have it",
				Command: reload,
			})
		}
	}
	return f.sorted()
}

// mismatches adds the hosts that the group avoids because they cannot run its image.
func (f *finder) mismatches(g *autoscaling.Group) {
	if len(g.Mismatches) == 0 || isGoing(g) {
		return
	}
	v := assess.ConfigurationOf(f.Reader, g)
	if v == nil {
		return
	}
	all := g.MismatchesOf(v)
	if len(all) == 0 {
		return
	}
	first := all[0].Site
	where := fmt.Sprintf("host %s, which is %s", first.Host, first.Architecture)
	if first.Rented {
		where = "rented hosts that are " + first.Architecture
	}
	if len(all) > 1 {
		where += ", or on " + countOf(len(all)-1, "other host")
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindWrongArchitecture, Severity: Notice, Resource: name, Group: name,
		Problem: fmt.Sprintf("image %s cannot run on %s", v.Template.Image, where),
		Cause:   "it is built for another architecture",
		Next:    "the group launches on other hosts only, until it is deployed or resumed",
		Advice: fmt.Sprintf("build the image with `--platform linux/%s` too, and deploy it; "+
			"or choose hosts by `%s` in `hostSelector`", first.Architecture, autoscaling.ArchitectureLabel),
	}
	if assess.HasCondition(g, autoscaling.ConditionNoCapacity) {
		found.Severity = Warning
		found.Command = refreshAll(g)
	}
	f.add(found)
}
