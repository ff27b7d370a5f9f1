package apply

import (
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// refuseEmptyStart refuses a service whose next container would start without its data, unless --skip-data-check names it. The
// first line of text is the reason, and the others say how to keep the data.
func (p *planner) refuseEmptyStart(t *Turn, text string) {
	if slices.ContainsFunc(p.SkipDataCheck, t.isCalled) {
		reason, _, _ := strings.Cut(text, "\n")
		p.note("service %s goes on as --skip-data-check says, although %s", t.Name, reason)
		return
	}
	p.refuse("service %s: %s\n  to go on as it is: --skip-data-check %[1]s", t.Name, text)
}

func (t *Turn) isCalled(name string) bool { return name == t.Name || name == t.ID }

func (p *planner) checkSkippedServices() {
	for _, name := range p.SkipDataCheck {
		if !slices.ContainsFunc(p.Turns, func(t *Turn) bool { return t.isCalled(name) }) {
			p.Refusals = append(p.Refusals, Refusal{Text: "--skip-data-check names " + name + ", which is no active service"})
		}
	}
}

// checkExternalVolumes refuses a service whose external volume is missing, as Compose does. Docker would create an empty one.
func (p *planner) checkExternalVolumes(t *Turn) {
	for _, name := range t.ExternalVolumes {
		isMounted := slices.ContainsFunc(data.Mounts(t.ran), func(m data.Mount) bool { return m.Volume == name })
		isInUse := isMounted && t.had.GetCounts().GetInService() > 0
		isOnHost := slices.ContainsFunc(p.HostVolumes, func(v *pb.Volume) bool {
			return v.Id == name && v.Mark == pb.Volume_MARK_UNSPECIFIED
		})
		isRestored := p.Restore.IsWanted && slices.ContainsFunc(p.Backups.Status.GetNewest(), dataVolume{name: name}.has)
		switch {
		case isInUse, isOnHost, isRestored, t.Overlap == translate.NoContainer: // it exists, will exist, or is not needed
		case data.MayStartEmpty(t.Service):
			p.warn("service %s: its external volume %s was not found, so it may start with an empty one", t.Name, name)
		default:
			p.refuseEmptyStart(t, "its external volume "+name+" is on no host that responds and that you may see\n"+
				"  to give it the data: correct the name, create the volume on a host, or add --restore if it has a backup")
		}
	}
}
