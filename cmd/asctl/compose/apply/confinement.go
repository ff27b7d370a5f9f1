package apply

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Confinement is what read_only, cap_drop and no-new-privileges take from a container. A service may have run without it for a
// long time although its Compose files ask for it. So its first confinement causes no deploy, and comes with the next one.

// withoutFirstConfinement returns the wanted configuration, or a copy without its confinement if the stored one has none.
func withoutFirstConfinement(wanted, stored *pb.Configuration) *pb.Configuration {
	if isConfined(stored) || !isConfined(wanted) {
		return wanted
	}
	plain := proto.CloneOf(wanted)
	for _, key := range translate.ConfinementKeys {
		delete(plain.ProviderConfig.Fields, key)
	}
	return plain
}

func isConfined(c *pb.Configuration) bool {
	return slices.ContainsFunc(translate.ConfinementKeys, func(key string) bool {
		return c.GetProviderConfig().GetFields()[key] != nil
	})
}

func (p *planner) planConfinement(t *Turn) {
	const keys = "its read_only, cap_drop or no-new-privileges"
	runs := p.running(t)
	switch {
	case runs == nil, isConfined(runs), !isConfined(t.Configuration):
	case p.differs(t.Service, runs):
		p.note("service %s runs with %s from this version on", t.Name, keys)
	default:
		p.warn("service %s runs without %s until its next version: a change of its image or of a variable makes one",
			t.Name, keys)
		t.Configuration = withoutFirstConfinement(t.Configuration, runs)
	}
}

// running returns the version that the service launches. The dataPaths that came with a failed deploy stay, and do not
// count as a change.
func (p *planner) running(t *Turn) *pb.Configuration {
	launched := proto.CloneOf(p.Launched[t.ID])
	if launched.GetProviderConfig().GetFields() == nil {
		return t.ran
	}
	if paths := t.ran.GetProviderConfig().GetFields()["dataPaths"]; paths != nil {
		launched.ProviderConfig.Fields["dataPaths"] = paths
	}
	return launched
}
