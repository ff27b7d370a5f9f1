package explain

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
)

// KindMachinesReclaimed is the kind of the finding about a zone and type whose machines keep vanishing.
const KindMachinesReclaimed = "MACHINES_RECLAIMED"

// reclaims adds the demoted zones and types in which the group has to go on launching.
func (f *finder) reclaims(g *autoscaling.Group) {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	for _, r := range g.Reclaims {
		if !r.Demotes(f.now) || isGoing(g) || g.Desired == 0 || admission.IsAvoided(f.Reader, g, r.Zone, r.Type, f.now) {
			continue
		}
		f.add(Finding{
			Kind: KindMachinesReclaimed, Severity: Warning, Resource: name, Group: name, Since: r.Waves.Time,
			Problem: "the machines of group " + g.ID + " keep vanishing, and it has no other type or zone to launch in",
			Cause:   admission.DescribeDemotion(r).String(),
			Advice:  "add an instance type or a zone whose machines the cloud does not take back",
			Command: asctl(g.Namespace, "instance", "list", g.ID),
		})
	}
}

// describeDemotions names the zones and types that go last.
func (t *explainer) describeDemotions() (sentences []string) {
	for _, r := range t.group.Reclaims {
		if r.Demotes(t.now) {
			sentences = append(sentences, admission.DescribeDemotion(r).String())
		}
	}
	return sentences
}
