package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// volumeWorld has groups with volumes in the namespaces default and other, on the hosts h0 and h3 of zone a, and h1 and
// h4 of zone b. It judges each start of a machine by what it has seen on the hosts itself.
type volumeWorld struct {
	*simulation
	saved   fsm.View
	images  map[string]upkeep.ImageStatus // by name; others are present
	refusal error                         // of the last request
	seen    map[string]int
	sharing bool // its random groups list shared volumes

	mounted  map[hostVolume][]string // the groups whose machines have run with each
	written  map[hostVolume]bool
	invited  map[string]bool // volumes that a caller with rights in both namespaces has given to a group
	released map[string]bool // volumes
	starts   []string

	volumeUsers map[string]func(providerConfig []byte) (writableByName map[string]bool) // of the policy, while it is set aside
}

func newVolumeWorld(t judge, seed uint64, seen map[string]int) *volumeWorld {
	w := &volumeWorld{
		simulation: newSimulation(t, seed), seen: seen, images: map[string]upkeep.ImageStatus{},
		mounted: map[hostVolume][]string{}, written: map[hostVolume]bool{},
		invited: map[string]bool{}, released: map[string]bool{},
	}
	w.ops.Ownership.AccessControl = true
	w.chains = true
	w.check = func() {}
	w.cloud.started = w.onStart
	w.cloud.stopping = func(*providers.Machine) {}
	w.cloud.ending = func(*providers.Machine) {}
	w.do("namespace", func(tx *fsm.Tx) error {
		return errorOf(w.ops.CreateNamespace(tx, control.CreateNamespaceRequest{NewMeta: control.NewMeta{ID: "other"}}))
	})
	w.disks.kept = newKeptDisks()
	w.addHosts()
	w.calm = true
	w.saved = w.view()
	return w
}

func namespaceOfResource(group string) string { return strings.Split(group, "/")[1] }

// onStart has the invariant: a volume never has a writer, or a reader, that its owner did not allow.
func (w *volumeWorld) onStart(m *providers.Machine, late bool) {
	spec := w.disks.specs[m.Instance]
	w.starts = append(w.starts, spec.Group[strings.LastIndex(spec.Group, "/")+1:]+"@"+m.Host)
	for name, writable := range autoscaling.Volumes(spec.Config) {
		v := hostVolume{m.Host, name}
		for _, earlier := range w.mounted[v] {
			isForeign := namespaceOfResource(earlier) != namespaceOfResource(spec.Group)
			if isForeign && !w.invited[name] {
				w.fail("%s of %s mounts %v, which is of %s", m.Instance, spec.Group, v, earlier)
			}
		}
		if writable && w.disks.exclusive[m.Instance] && !late {
			w.checkIsAlone(m, v)
			w.checkHasItsData(m, v, spec.Group)
		}
		if w.lists(spec.Group, name) && !late {
			w.checkIsWithSharers(m, v, spec.Group)
			w.checkHasItsData(m, v, spec.Group)
		}
		if !slices.Contains(w.mounted[v], spec.Group) {
			w.mounted[v] = append(w.mounted[v], spec.Group)
		}
		w.written[v] = w.written[v] || writable
	}
	if w.disks.kept != nil {
		w.checkInherits(spec, late)
	}
	if spec.Image == "crashes" {
		m.State = providers.MachineStopped
	}
}

func (w *volumeWorld) checkIsAlone(m *providers.Machine, v hostVolume) {
	i := w.view().FindInstance(autoscaling.InstanceID(m.Instance))
	if !w.view().Group(i.Group).Exclusive {
		return // since the machine was created
	}
	for _, u := range w.usersOf(v) {
		isPartner := u.Group != w.disks.specs[m.Instance].Group && w.lists(u.Group, v.name)
		if isPartner && w.view().Group(i.Group).Shares(v.name) {
			continue
		}
		if u.Running && u.Writable && u.Instance != m.Instance {
			w.fail("%s is exclusive, and starts while %s writes %v", m.Instance, u.Instance, v)
		}
	}
}

func (w *volumeWorld) checkHasItsData(m *providers.Machine, v hostVolume, group string) {
	if w.disks.creators[v] != m.Instance || w.released[v.name] {
		return
	}
	for other, groups := range w.mounted {
		if other.name == v.name && other != v && w.written[other] && slices.Equal(groups, []string{group}) {
			w.fail("%s starts on the empty %v while its data is on %s", m.Instance, v, other.host)
		}
	}
}

// wait lets the leader work. Its steps get longer while nothing is called.
func (w *volumeWorld) wait(d time.Duration) {
	for end, step := w.now.Add(d), time.Second; w.now < end; w.now = w.now.Add(step) {
		index := w.index
		w.tick()
		if step = min(2*step, 16*time.Second); w.index != index {
			step = time.Second
		}
	}
}

func (w *volumeWorld) tick() {
	w.steps++
	images := func(_ *autoscaling.Instance, v *autoscaling.ConfigurationVersion) upkeep.ImageStatus {
		if status, known := w.images[v.Template.Image]; known {
			return status
		}
		return upkeep.ImageStatus{Present: true}
	}
	for _, g := range w.groups() {
		w.checkReasons(g.UID)
		p := plan.Look(w.view().Reader, g.UID, w.now, plan.Outside{Images: images})
		for _, m := range p.Machines {
			if !w.leader.busy[m.Key()] {
				w.leader.busy[m.Key()] = true
				w.leader.calls = append(w.leader.calls, w.machineCall(w.leader, m))
			}
		}
		for _, d := range p.Decisions {
			w.do(g.ID+": "+d.Name, func(tx *fsm.Tx) error { return d.Apply(tx, w.ops) })
		}
		for _, portion := range upkeep.Portions(w.view().Reader, w.ops.Platform, g.UID, w.now, nil) {
			w.do(g.ID+": portion", func(tx *fsm.Tx) error { portion(tx); return nil })
		}
	}
	w.survey()
	w.startListing()
	w.compareListing()
	for range 2 * len(w.leader.calls) {
		w.progress()
	}
	for len(w.leader.facts) > 0 && !w.chance(5) {
		w.writeFacts()
	}
}

// restore goes back to the saved state. Calls of the earlier incarnation have ended by then.
func (w *volumeWorld) restore(adopt bool) {
	w.replace(upkeep.Restore(w.saved))
	listed := upkeep.Listed{
		Incarnation: w.view().Cluster().Incarnation,
		Machines:    map[autoscaling.InstanceID]assess.ListedMachine{}, Complete: map[upkeep.ListedHost]bool{},
	}
	for _, h := range w.hosts {
		machines, err := w.listMachines(h.ID)
		listed.Complete[upkeep.ListedHost{Provider: "sim", Host: h.ID}] = err == nil
		for _, m := range machines {
			listed.Machines[autoscaling.InstanceID(m.Instance)] = plan.ListedMachine("sim", m)
		}
	}
	w.replace(upkeep.ConfirmRestore(adopt, listed))
	w.lead()
	w.late = nil
	w.seen["restores"]++
}

func (w *volumeWorld) replace(replacement fsm.Replacement) {
	next, finish, err := replacement(w.view(), w.now, &w.ids)
	if err == nil {
		err = next.Stage(func(fn func(*fsm.Tx) error) error { w.do("stage", fn); return nil })
	}
	if err != nil {
		w.fail("restore: %v", err)
	}
	w.do("replace the state", func(tx *fsm.Tx) error { tx.ReplaceState(); return finish(tx) })
}

// describe returns what a user can see.
func (w *volumeWorld) describe() string {
	v := w.view()
	lines := []string{fmt.Sprint("starts ", w.starts)}
	for _, g := range w.groups() {
		lines = append(lines, fmt.Sprintf("%s serves %d %s", g.ID, v.Counts(g.UID).Serving, g.LastLaunchError))
		for i := range v.InstancesAndJobs(g.UID) {
			lines = append(lines, fmt.Sprintf("%s %s on %s: %s", g.ID, i.State, i.Host, i.StatusReason))
		}
		for j := range v.FinalJobs(g.UID) {
			lines = append(lines, fmt.Sprintf("job %s %s", j.JobState(), j.Job.Reason))
		}
		for a := range v.Activities(g.UID) {
			lines = append(lines, fmt.Sprint(a.Notes))
		}
		for _, c := range g.Conditions {
			lines = append(lines, c.Message.String())
		}
		if len(g.SharedVolumes) > 0 {
			lines = append(lines, fmt.Sprint(g.ID, " is on ", w.hostsOf(g)), fmt.Sprint(explain.Group(v.Reader, g, w.now)))
		}
		if versions.IsPreDeployStale(v.Reader, g) {
			lines = append(lines, g.ID+" is stale")
		}
		for _, end := range g.ForcedEnds {
			lines = append(lines, "counted "+string(end.Kind))
		}
		if f := g.Refresh; f != nil {
			lines = append(lines, fmt.Sprintf("refresh %s: %s", f.State, f.Message()))
		}
	}
	lines = append(lines, w.describeKept()...)
	lines = append(lines, w.describeReboots()...)
	lines = append(lines, fmt.Sprint("hosts in use: ", len(w.hostsOf(w.groups()...))))
	for h := range v.Hosts("sim") {
		if h.LaunchFailures > 0 {
			lines = append(lines, "blamed "+h.ID)
		}
	}
	return strings.Join(lines, "\n")
}
