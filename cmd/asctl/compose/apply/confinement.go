package apply

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A container is confined if read_only, cap_drop or no-new-privileges restricts it. Earlier releases ignored these keys, so a
// service may run unconfined although its Compose files have them. Such a service is not redeployed only to confine it: the
// apply warns, and the confinement takes effect with the next deploy that has another cause.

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

// planConfinement removes a service's first confinement from its planned configuration, unless the service is deployed anyway.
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

// running returns the version that the service launches, or nil for a new service. After a rollback, that is older than the
// stored configuration, t.ran. The result has the stored dataPaths (the data directories that get a volume) all the same: later
// applies keep that setting, and it must not count as a cause for a deploy.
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
