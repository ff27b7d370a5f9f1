package plan_test

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// In a volumeWorld, an image whose name begins with "pg" declares /data as a volume. A named volume is at /NAME.
const declaredPath = "/data"

func declaredPaths(_ *autoscaling.Instance, v *autoscaling.ConfigurationVersion) ([]string, error) {
	if strings.HasPrefix(v.Template.Image, "pg") {
		return []string{declaredPath}, nil
	}
	return nil, nil
}

const startsWithInherited = "starts with an inherited volume"

type groupPath struct{ group, path string }

// keptDisks is what engines record about the mounts of exclusive groups, and what the groups have a right to.
type keptDisks struct {
	inherited map[string]string        // the volume at declaredPath that each instance has without naming it
	last      map[hostVolume]groupPath // who gets each volume there
	keptFor   map[hostVolume]groupPath // who also gets a kept volume that another group has mounted by its name
	marks     map[hostVolume]providers.VolumeMark
	created   int

	owed    map[groupPath]hostVolume // what each has last run with
	givenUp map[hostVolume]bool
	paused  bool // no survey runs between launches
	// unrecorded makes the records of a state from before level 5, which has none of kept volumes.
	unrecorded bool
}

func newKeptDisks() *keptDisks {
	return &keptDisks{
		inherited: map[string]string{}, last: map[hostVolume]groupPath{}, marks: map[hostVolume]providers.VolumeMark{},
		owed: map[groupPath]hostVolume{}, givenUp: map[hostVolume]bool{}, keptFor: map[hostVolume]groupPath{},
	}
}

func isKept(volume string) bool { return strings.HasPrefix(volume, "kept-") }

var namedAtPath = regexp.MustCompile(`"([^":]+):/data(:rw)?"`)

// atPath returns the writable volume that a machine has at declaredPath, or "".
func (k *keptDisks) atPath(spec providers.MachineSpec) string {
	if found := namedAtPath.FindSubmatch(spec.Config); found != nil {
		return string(found[1])
	}
	return k.inherited[spec.Instance]
}

func (k *keptDisks) lastAt(host string, p groupPath) string {
	for _, heirs := range []map[hostVolume]groupPath{k.last, k.keptFor} {
		for v, heir := range heirs {
			if v.host == host && heir == p {
				return v.name
			}
		}
	}
	return ""
}

// mountAll gives a new machine the volume that its group had on the host, or a new one.
func (d *disks) mountAll(spec providers.MachineSpec) {
	k := d.kept
	p := groupPath{spec.Group, declaredPath}
	inherits := strings.HasPrefix(spec.Image, "pg") && !strings.Contains(string(spec.Config), declaredPath)
	if !spec.Exclusive || !inherits || k.inherited[spec.Instance] != "" {
		return
	}
	if k.lastAt(spec.Host, p) == "" {
		k.created++
		v := hostVolume{spec.Host, fmt.Sprint("kept-", k.created)}
		d.creators[v] = spec.Instance
		k.last[v] = p
	}
	k.inherited[spec.Instance] = k.lastAt(spec.Host, p)
}

func (d *disks) volumesOf(instance string) map[string]bool {
	writable := maps.Collect(maps.All(autoscaling.Volumes(d.specs[instance].Config)))
	if d.kept != nil && d.kept.inherited[instance] != "" {
		writable[d.kept.inherited[instance]] = true
	}
	return writable
}

func (d *disks) selected(host string, query providers.VolumeQuery) []string {
	names := slices.Clone(query.Names)
	if query.MountedIn != "" {
		for v := range d.kept.last {
			if v.host == host {
				names = append(names, v.name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (k *keptDisks) describe(v hostVolume, users []providers.VolumeUser) providers.Volume {
	described := providers.Volume{Name: v.name, Users: users}
	if k == nil {
		return described
	}
	described.Mark = k.marks[v]
	described.SizeBytes = new(int64(3 << 20))
	if p, found := k.last[v]; found {
		described.LastMount = &providers.VolumeMount{Group: p.group, Path: p.path}
	}
	if isKept(v.name) {
		described.Kept = &providers.KeptVolume{Name: v.name, Group: cmp.Or(k.keptFor[v], k.last[v]).group, Path: declaredPath}
	}
	return described
}

func (k *keptDisks) giveUp(matches func(groupPath, hostVolume) bool) {
	if k == nil {
		return
	}
	for v, p := range k.last {
		if matches(p, v) {
			k.givenUp[v] = true
		}
	}
}

// checkInherits has the invariant of kept volumes: a machine that names none at a declared path gets what its group has
// last run with, unless a person has given that up or handed it to another group.
func (w *volumeWorld) checkInherits(spec providers.MachineSpec, late bool) {
	k := w.disks.kept
	p := groupPath{spec.Group, declaredPath}
	got := hostVolume{spec.Host, k.atPath(spec)}
	owed := k.owed[p]
	isOwed := k.last[owed] == p && !k.givenUp[owed] && !w.released[owed.name]
	g := w.view().GroupByID(namespaceOfResource(spec.Group), spec.Group[strings.LastIndex(spec.Group, "/")+1:])
	isChecked := !late && g != nil && g.Exclusive
	if k.inherited[spec.Instance] != "" && isOwed && isChecked {
		w.seen[startsWithInherited]++
		if got != owed {
			w.fail("%s starts with %v while its data is in %v", spec.Instance, got, owed)
		}
	}
	failsElsewhere := spec.Image == "crashes" && isOwed && got.name != "" && got.host != owed.host
	if !failsElsewhere { // or a rollback must return to the data with which the group has served
		delete(k.owed, p)
	}
	if !spec.Exclusive || got.name == "" {
		return
	}
	delete(k.last, hostVolume{spec.Host, k.lastAt(spec.Host, p)})
	k.last[got] = p
	if failsElsewhere {
		return
	}
	if h := w.view().Host("sim", spec.Host); isChecked && !w.disks.kept.unrecorded && (h.Drain == nil || !h.Drain.Force) {
		k.owed[p] = got
	}
}

// survey is the scheduler's, whose result is written some time after the hosts were asked.
func (w *volumeWorld) survey() {
	if !w.launchCheck().KeepsVolumes || w.disks.kept.paused || w.chance(70) {
		return
	}
	for _, i := range inspect.UnsurveyedMachines(w.view().Reader, "sim") {
		if fact, _ := inspect.SurveyMachine(w.view().Reader, i, w.engines()); fact != nil {
			w.leader.facts = append(w.leader.facts, queued{fact: fact, then: func() {}})
		}
	}
	if fact, _ := inspect.SurveyVolumes(w.view().Reader, "sim", w.engines()); fact != nil {
		w.leader.facts = append(w.leader.facts, queued{fact: fact, then: func() {}})
	}
}

// forgetSurveys gives the instances the records of a state from before level 5.
func forgetSurveys(tx *fsm.Tx) {
	for _, g := range slices.Collect(tx.Groups("")) {
		for _, i := range slices.Collect(tx.Instances(g.UID)) {
			old := *i
			old.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.SurveyedIn = "" })
			tx.PutInstance(&old)
		}
	}
}

// actOnKept takes the steps that are about kept volumes, and reports whether this is one.
func (w *volumeWorld) actOnKept(verb, host string) bool {
	k := w.disks.kept
	write := func(change func(tx *fsm.Tx)) { w.do(verb, func(tx *fsm.Tx) error { change(tx); return nil }) }
	switch verb {
	case "old-release":
		k.unrecorded = true
	case "new-release":
		k.unrecorded = false
		write(forgetSurveys)
	case "until": // the description has the word
		for n := 0; n < 300 && !strings.Contains(w.describe(), host); n++ {
			w.wait(time.Second)
		}
	case "no-survey":
		k.paused = true
	case "forget": // as a new cluster does
		k.giveUp(func(_ groupPath, v hostVolume) bool { return w.cloud.off[v.host] })
		write(func(tx *fsm.Tx) {
			for home := range tx.VolumeHomes() {
				tx.DeleteVolumeHome(home.Provider, home.Name)
			}
		})
	case "evict": // a drain that is not forced
		req := control.DrainHostRequest{HostRequest: hostRequest(host)}
		w.do(verb, func(tx *fsm.Tx) error { return errorOf(w.ops.DrainHost(tx, req)) })
	case "uncordon":
		w.do(verb, func(tx *fsm.Tx) error { return errorOf(w.ops.UncordonHost(tx, hostRequest(host))) })
	case "prune":
		maps.DeleteFunc(w.disks.creators, func(v hostVolume, _ string) bool { return v.host == host })
		maps.DeleteFunc(k.last, func(v hostVolume, _ groupPath) bool { return v.host == host })
	case "moved": // all volumes, by a move that the state does not know
		for v, p := range maps.Clone(k.last) {
			delete(k.last, v)
			k.marks[v] = providers.VolumeReplaced
			k.owed[p] = hostVolume{host, v.name}
			k.last[k.owed[p]] = p
			w.disks.creators[k.owed[p]] = w.disks.creators[v]
		}
	default:
		return false
	}
	return true
}

func (w *volumeWorld) disturbKept() {
	group := w.oneOf("default/store,default/store,default/store,default/db,other/app") + " "
	switch n := w.rng.IntN(100); {
	case n < 50:
		w.act(group + w.oneOf("image=pg1,image=pg2") + " unmount exclusive failover n=1 " + w.oneOf("anywhere,zones=ab,zones=ba"))
	case n < 70:
		w.act(group + w.oneOf("n=0,n=0,n=0,job,delete,delete,at=own,disposable,image=v2,image=crashes,exclusive=no,release"))
	default:
		w.act(w.oneOf("evict,evict,cordon,drain,uncordon,uncordon,uncordon,uncordon,uncordon") + " " + w.oneOf("h0,h1,h3,h4"))
	}
}

// describeKept returns what doctor, a drain and an apply would say.
func (w *volumeWorld) describeKept() (lines []string) {
	if w.disks.kept == nil {
		return nil
	}
	r := w.view().Reader
	for _, f := range explain.Findings(r, "", w.now) {
		if strings.HasPrefix(f.Kind, "VOLUME_") {
			lines = append(lines, f.Kind+" "+f.Problem)
		}
	}
	for _, g := range w.groups() {
		named, _ := assess.NamedVersion(r, g)
		lines = append(lines, explain.VolumeWarnings(r, g, named)...)
		for i := range r.Instances(g.UID) {
			lines = append(lines, g.ID+" has "+w.disks.kept.atPath(w.disks.specs[string(i.ID)]))
		}
		for h := range r.Hosts("sim") {
			if h.Drain != nil {
				lines = append(lines, explain.DrainWarnings(r, g, "sim", h.ID)...)
			}
		}
	}
	return lines
}
