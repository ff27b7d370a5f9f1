package moves_test

import (
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// The services of the model share one volume, in which their image may declare a path.
const (
	site     = "site"
	rowsPath = "/site/rows"
)

// content is what a volume or a snapshot has.
type content struct {
	place     string    // site, rowsPath, or the service that has a twin
	origin    int       // tells the empty volume from which it descends
	version   int       // tells the last write
	hostnames [3]string // of each service
}

// use is an engine's record that a group has had a kept volume.
type use struct{ group, volume string }

// disk is the only host that takes launches.
type disk struct {
	host    string
	volumes map[string]content
	uses    []use // the latest first
}

func (d *disk) names() []string { return slices.Sorted(maps.Keys(d.volumes)) }

func (d *disk) record(group, volume string) { d.uses = slices.Insert(d.uses, 0, use{group, volume}) }

// keptFor chooses as the provider does: the group's own volume, or else the one that was used last.
func (d *disk) keptFor(group string) string {
	if len(d.uses) == 0 {
		return ""
	}
	return d.uses[max(0, slices.IndexFunc(d.uses, func(u use) bool { return u.group == group }))].volume
}

func (m *model) listMachines(string) (machines []providers.Machine, _ error) {
	for g := range m.View().Groups("default") {
		if i := inspect.SettledInstance(m.View().Reader, g); i != nil {
			machines = append(machines, providers.Machine{Instance: string(i.ID), Group: g.ID})
		}
	}
	return machines, nil
}

func (m *model) listVolumes(host string, query providers.VolumeQuery) (listed []providers.Volume, _ error) {
	d := m.disk
	machines, _ := m.listMachines(host)
	for _, name := range d.names() {
		v := providers.Volume{Name: name}
		if n := slices.IndexFunc(d.uses, func(u use) bool { return u.volume == name }); n >= 0 {
			group := autoscaling.GroupResource("default", d.uses[n].group)
			v.Kept = &providers.KeptVolume{Name: name, Group: group, Path: rowsPath, Below: site, Within: "rows"}
			v.LastMount = &providers.VolumeMount{Group: group, Path: rowsPath}
		}
		for _, machine := range machines {
			if name == site || name == d.keptFor(machine.Group) {
				v.Users = append(v.Users, providers.VolumeUser{Instance: machine.Instance})
			}
		}
		isAsked := query.Names == nil || query.MountedIn != "" || slices.Contains(query.Names, name)
		if host == d.host && isAsked {
			listed = append(listed, v)
		}
	}
	return listed, nil
}

func (m *model) engines() inspect.Engines {
	return inspect.Engines{
		Machines: m.listMachines,
		Volumes:  m.listVolumes,
		ImageVolumes: func(*autoscaling.Instance, *autoscaling.ConfigurationVersion) ([]string, error) {
			return m.declared, nil
		},
	}
}

func (m *model) survey() {
	fact, err := inspect.SurveyVolumes(m.View().Reader, "sim", m.engines())
	m.expect(err, "<nil>")
	if fact != nil {
		m.Write(fact)
	}
}

func (m *model) resize(group string, size int32) {
	g := *m.Group(group)
	g.Desired = size
	m.Write(func(tx *fsm.Tx) {
		lifecycle.ResetLaunchFailures(tx, &g)
		tx.PutGroup(&g)
	})
}

func (m *model) stop(group string) {
	m.resize(group, 0)
	for _, i := range m.instances(group) {
		if i.Step == autoscaling.StepCreate { // or it would start without a check
			m.Write(func(tx *fsm.Tx) {
				lifecycle.RefuseLaunch(tx, lifecycle.LiveInstance(tx, i.Group, i.ID), i.StatusReason)
			})
		}
	}
	m.Drive()
}

// launch takes a new instance through the real check, and returns why it is held, or "".
func (m *model) launch(group string) string {
	m.stop(group)
	m.editHost("h2", func(h *autoscaling.Host) { h.Cordoned = m.disk.host != "h2" })
	m.resize(group, 1)
	why := "it has no host"
	for range 8 {
		isDue := func(i *autoscaling.Instance) bool { return i.Step == autoscaling.StepCreate }
		for !slices.ContainsFunc(m.instances(group), isDue) {
			if !m.Step() {
				return why
			}
		}
		i := m.instances(group)[slices.IndexFunc(m.instances(group), isDue)]
		why = "it waits: " + i.StatusReason.String()
		check := inspect.LaunchCheck{Reader: m.View().Reader, Now: m.Now, KeepsVolumes: true, Repository: "bucket"}
		check.Policy.Volumes = map[string]func([]byte) map[string]bool{
			"sim": func([]byte) map[string]bool { return map[string]bool{site: true} },
		}
		instead := check.Judge(plan.Machine{Action: plan.Ensure, Instance: i}, m.engines()).Instead
		if instead == nil {
			m.Drive()
			return ""
		}
		if strings.Contains(why, "waiting") {
			break
		}
		m.Write(instead)
	}
	return why
}

// nameMachine replaces the host name that the group's machine has generated, which is the same for all simulated ones.
func (w *saving) nameMachine(group, name string) {
	generated := group + "/" + w.instances(group)[0].MachineID[:12]
	w.Write(func(tx *fsm.Tx) {
		for _, was := range slices.Collect(tx.VolumeHomes()) {
			home := *was
			home.Hostnames = autoscaling.WriterHostnames(strings.Replace(string(was.Hostnames), generated, group+"/"+name, 1))
			tx.PutVolumeHome(&home)
		}
	})
}
