package plan_test

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// hostVolume is a volume of one host.
type hostVolume struct{ host, name string }

// keptForDB is the creator of a volume that the provider keeps for the group db.
const keptForDB = "kept"

// disks is what the hosts know about volumes.
type disks struct {
	specs     map[string]providers.MachineSpec // by instance
	exclusive map[string]bool                  // whether its group was, when the machine was created
	creators  map[hostVolume]string            // the instance that has created each
	stranger  string                           // the host on which a container of somebody else writes the volume data
	kept      *keptDisks                       // nil: the provider keeps no volumes
	// blind plants a fault: launches are not checked.
	blind bool
}

// create creates the volumes of a new machine.
func (d *disks) create(spec providers.MachineSpec, exclusive bool) {
	if d.specs == nil {
		d.specs = map[string]providers.MachineSpec{}
		d.exclusive = map[string]bool{}
		d.creators = map[hostVolume]string{}
	}
	d.specs[spec.Instance] = spec
	if d.kept != nil {
		d.mountAll(spec)
	}
	d.exclusive[spec.Instance] = exclusive
	for name := range autoscaling.Volumes(spec.Config) {
		v := hostVolume{spec.Host, name}
		d.creators[v] = cmp.Or(d.creators[v], spec.Instance)
	}
}

func (s *simulation) launchCheck() *inspect.LaunchCheck {
	keeps := s.disks.kept != nil && !s.disks.kept.unrecorded
	return &inspect.LaunchCheck{Reader: s.view().Reader, Policy: s.ops.Ownership, Now: s.now, KeepsVolumes: keeps}
}

func (s *simulation) engines() inspect.Engines {
	return inspect.Engines{Machines: s.listMachines, Volumes: s.listVolumes, ImageVolumes: declaredPaths}
}

// checkLaunch is the scheduler's check before a call. It returns what to write instead, or nil.
func (s *simulation) checkLaunch(l *leader, m plan.Machine) plan.Fact {
	if s.disks.blind {
		return nil
	}
	verdict := s.launchCheck().Judge(m, s.engines())
	if verdict.Warning != nil && l == s.leader { // the scheduler reports it before the result of the call
		s.do("warning", func(tx *fsm.Tx) error {
			verdict.Warning(tx)
			return nil
		})
	}
	return verdict.Instead
}

func (s *simulation) listMachines(host string) ([]providers.Machine, error) {
	if s.cloud.off[host] {
		return nil, providers.Errorf(providers.Unavailable, "no route to host")
	}
	machines := s.cloud.list(host)
	for n := range machines {
		machines[n].Group = s.disks.specs[machines[n].Instance].Group
	}
	return machines, nil
}

func (s *simulation) listVolumes(host string, query providers.VolumeQuery) (volumes []providers.Volume, err error) {
	if s.cloud.off[host] {
		return nil, providers.Errorf(providers.Unavailable, "no route to host")
	}
	for _, name := range s.disks.selected(host, query) {
		v := hostVolume{host, name}
		switch s.disks.creators[v] {
		case "":
		case keptForDB:
			kept := &providers.KeptVolume{Group: autoscaling.GroupResource("default", "db")}
			volumes = append(volumes, providers.Volume{Name: name, Kept: kept})
		default:
			volumes = append(volumes, s.disks.kept.describe(v, s.usersOf(v)))
		}
	}
	return volumes, nil
}

func (s *simulation) usersOf(v hostVolume) (users []providers.VolumeUser) {
	if v == (hostVolume{s.disks.stranger, "data"}) {
		users = append(users, providers.VolumeUser{Name: "stranger", Writable: true, Running: true})
	}
	for _, id := range slices.Sorted(maps.Keys(s.cloud.machines)) {
		m, spec := s.cloud.machines[id], s.disks.specs[id]
		if m.Host != v.host {
			continue
		}
		if writable, mounts := s.disks.volumesOf(id)[v.name]; mounts {
			users = append(users, providers.VolumeUser{
				MachineID: m.ID, Name: m.ID, Cluster: string(s.view().Cluster().ID), Group: spec.Group, Instance: id,
				Writable: writable, Running: m.State == providers.MachineRunning || m.State == providers.MachineParked,
			})
		}
	}
	return users
}
