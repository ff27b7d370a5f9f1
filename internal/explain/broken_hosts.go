package explain

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/explain/readiness"
)

// This file explains hosts on which launches fail. A host that cannot publish ports has lost Docker's firewall rules.

func cannotPublish(h *autoscaling.Host) bool {
	return h.IsBroken() && mentions(h.LaunchError, note.CannotPublish(""))
}

func brokenHostAdvice(h *autoscaling.Host) string {
	const recovery = "; the host then gets launches again by itself"
	if cannotPublish(h) {
		return "run `systemctl restart docker` there, which also stops its containers" + recovery
	}
	return "free space on the host's disk, or repair it" + recovery
}

// firewallDoubts names the first host of the group that has lost Docker's rules. Its instances reach no other host.
func (t *explainer) firewallDoubts() []Doubt {
	for h := range t.Hosts("") {
		if !cannotPublish(h) {
			continue
		}
		if _, own := t.HostUse(t.group.UID, h.Provider, h.ID); own.Instances > 0 {
			return []Doubt{{Code: readiness.CannotPublish, Reason: h.LaunchError.String(), Advice: brokenHostAdvice(h)}}
		}
	}
	return nil
}
