package plan_test

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// editor has the rights of a grant. It is a namespace, or NAMESPACE/GROUP.
type editor string

func (e editor) Edits(g *autoscaling.Group) bool {
	return string(e) == g.Namespace || string(e) == g.Namespace+"/"+g.ID
}
func (e editor) Operates(namespace string) bool { return string(e) == namespace }
func (editor) EditsAll() bool                   { return false }
func (editor) AdministersAll() bool             { return false }

// play runs steps that are separated by semicolons. A duration waits, "? A, B" expects texts in the description, "- A"
// their absence, and "! A" a text in the refusal of the request before it.
func (w *volumeWorld) play(script string) {
	w.t.Helper()
	for step := range strings.SplitSeq(script+"; 0s", ";") {
		verb, arg, _ := strings.Cut(strings.TrimSpace(step), " ")
		refusal := w.refusal
		w.refusal = nil
		switch {
		case verb == "!":
			if !strings.Contains(fmt.Sprint(refusal), arg) {
				w.t.Fatalf("refused with %v, want %q", refusal, arg)
			}
		case refusal != nil:
			w.t.Fatalf("before %q: %v", step, refusal)
		case verb == "?", verb == "-":
			for text := range strings.SplitSeq(arg, ", ") {
				if strings.Contains(w.describe(), text) != (verb == "?") {
					w.t.Fatalf("%s %q in: %s", verb, text, w.describe())
				}
			}
		default:
			w.act(step)
		}
	}
}

// act changes the world. Any other step is a request about a group.
func (w *volumeWorld) act(step string) {
	words := append(strings.Fields(step), "")
	if d, err := time.ParseDuration(words[0]); err == nil {
		w.wait(d)
		return
	}
	w.note("> %s", step)
	switch arg := words[1]; words[0] {
	case "save":
		w.saved = w.view()
	case "restore":
		w.restore(arg != "abandon")
	case "before-owners": // a state from before level 4 has neither owners nor rights
		w.volumeUsers = w.ops.Ownership.Volumes
		w.ops.Ownership.Volumes = nil
	case "upgrade":
		w.ops.Ownership.Volumes = w.volumeUsers
		w.do("upgrade", func(tx *fsm.Tx) error {
			for _, g := range w.groups() {
				w.ops.Ownership.AdoptVolumes(tx, g.UID)
			}
			return nil
		})
	case "label":
		w.label(arg, words[2])
	case "silence":
		w.cloud.off[arg] = true
		w.reportHosts()
	case "cordon":
		w.do(step, func(tx *fsm.Tx) error { return errorOf(w.ops.CordonHost(tx, hostRequest(arg))) })
	case "drain":
		w.disks.kept.giveUp(func(_ groupPath, v hostVolume) bool { return v.host == arg && isKept(v.name) })
		req := control.DrainHostRequest{HostRequest: hostRequest(arg), Force: true, Deadline: w.now.Add(time.Minute)}
		w.do(step, func(tx *fsm.Tx) error { return errorOf(w.ops.DrainHost(tx, req)) })
	case "for-reboot":
		req := control.DrainHostRequest{HostRequest: hostRequest(arg), ForReboot: true}
		w.do(step, func(tx *fsm.Tx) error { return errorOf(w.ops.DrainHost(tx, req)) })
	case "fence":
		w.cloud.powerOff(arg)
		req := control.LoseHostRequest{HostRequest: hostRequest(arg), Fenced: true}
		w.do(step, func(tx *fsm.Tx) error { return errorOf(w.ops.LoseHost(tx, req)) })
	case "overfill": // a zone, in which the provider then refuses launches
		w.cloud.full[arg] = true
	case "lead":
		w.lead()
	case "heal":
		clear(w.cloud.off)
		w.reportHosts()
	case "reboot":
		w.cloud.powerOff(arg)
	case "rm": // the volume data of a host
		delete(w.disks.creators, hostVolume{arg, "data"})
		delete(w.mounted, hostVolume{arg, "data"})
	case "stranger": // a container that is not the service's
		w.disks.create(providers.MachineSpec{Instance: "-", Host: arg, Config: []byte(`{"volumes":["data:/d"]}`)}, false)
		w.disks.stranger = arg
	case "keep": // the volume logs, for default/db
		w.disks.creators[hostVolume{arg, "logs"}] = keptForDB
	case "stop-stranger":
		w.disks.stranger = ""
	case "pulling":
		w.images[arg] = upkeep.ImageStatus{}
	case "unknown":
		w.images[arg] = upkeep.ImageStatus{Refused: true, Problem: "no such image"}
	case "pulled":
		clear(w.images)
	default:
		if !w.actOnKept(words[0], arg) {
			w.request(words[0], words[1:len(words)-1])
		}
	}
}

// label gives a host its only label, which is a key without a value.
func (w *volumeWorld) label(host, key string) {
	req := control.UpdateHostRequest{HostRequest: hostRequest(host)}
	if key != "" {
		req.Settings.Labels = map[string]string{key: "yes"}
	}
	w.do("label", func(tx *fsm.Tx) error { return errorOf(w.ops.UpdateHost(tx, req)) })
}

// request changes the group NAMESPACE/ID and its configuration, and creates them if they are missing. The caller is an
// editor of the namespace, unless the first setting is "by=admin" or "by=token".
func (w *volumeWorld) request(group string, settings []string) {
	namespace, id, _ := strings.Cut(group, "/")
	name := control.GroupName{Namespace: namespace, ID: id}
	w.do(fmt.Sprint("person: ", group, settings), func(tx *fsm.Tx) error {
		tx.Rights = editor(namespace)
		switch settings[0] {
		case "by=admin":
			tx.Rights = nil
			w.invited["data"] = w.invited["data"] || namespace == "other"
		case "by=token":
			tx.Rights = editor(group)
			tx.LimitedToGroups = true
		}
		switch settings[0] {
		case "delete":
			w.refusal = errorOf(w.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: name, Force: true}))
		case "release":
			w.disks.kept.giveUp(func(p groupPath, v hostVolume) bool {
				return p.group == autoscaling.GroupResource(namespace, id) || !isKept(v.name)
			})
			w.released["data"], w.released["logs"] = true, true
			w.released["own"] = true
			w.refusal = errorOf(w.ops.ReleaseVolume(tx, control.GroupRequest{Name: name}))
		case "rollback":
			w.refusal = errorOf(w.ops.RollbackGroup(tx, control.GroupRequest{Name: name}))
		case "job":
			job := autoscaling.JobSpec{Command: []string{"work"}, Timeout: time.Minute}
			w.refusal = errorOf(w.ops.RunJob(tx, control.RunJobRequest{Group: name, Spec: job}))
		default:
			if w.refusal = w.applyConfiguration(tx, name, settings); w.refusal == nil {
				w.refusal = w.applyGroup(tx, name, settings)
			}
		}
		return w.refusal
	})
}

func (w *volumeWorld) applyConfiguration(tx *fsm.Tx, group control.GroupName, settings []string) error {
	edit := func(t *autoscaling.Template) {
		for _, setting := range settings {
			switch key, value, _ := strings.Cut(setting, "="); key {
			case "mount": // NAME or NAME:ro, joined by +
				var volumes []string
				for v := range strings.SplitSeq(value, "+") {
					volume, mode, _ := strings.Cut(v, ":")
					volumes = append(volumes, fmt.Sprintf(`"%s:/%[1]s:%s"`, volume, cmp.Or(mode, "rw")))
				}
				t.ProviderConfig = []byte(`{"volumes":[` + strings.Join(volumes, ",") + `]}`)
			case "at": // NAME, at the path of the volume data
				t.ProviderConfig = []byte(`{"volumes":["` + value + `:/data"]}`)
			case "disposable":
				t.ProviderConfig = []byte(`{"disposablePaths":["/data/"]}`)
			case "keep-image":
				t.ProviderConfig = []byte(`{"keepImage":true}`)
			case "unmount":
				t.ProviderConfig = nil
			case "on":
				t.HostSelector = map[string]string{value: "yes"}
			case "anywhere":
				t.HostSelector = nil
			case "cpu":
				t.CPUMillis = numberOf(value)
			case "image":
				t.Image = value
			}
		}
	}
	if tx.ConfigurationByID(group.Namespace, group.ID) != nil {
		name := control.ConfigurationName(group)
		_, _, err := w.ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	}
	req := control.CreateConfigurationRequest{Namespace: group.Namespace, NewMeta: control.NewMeta{ID: group.ID}}
	req.Template = autoscaling.Template{Provider: "sim", CPUMillis: 100}
	edit(&req.Template)
	_, _, err := w.ops.CreateConfiguration(tx, req)
	return err
}

func (w *volumeWorld) applyGroup(tx *fsm.Tx, name control.GroupName, settings []string) error {
	edit := func(spec *autoscaling.GroupSpec) {
		for _, setting := range settings {
			switch key, value, _ := strings.Cut(setting, "="); key {
			case "n":
				spec.Desired = numberOf(value)
				spec.Max = max(1, spec.Desired)
			case "exclusive":
				spec.Exclusive = value != "no"
			case "failover":
				spec.Failover = value != "no"
			case "share": // names joined by +, or none
				spec.SharedVolumes = strings.FieldsFunc(value, func(r rune) bool { return r == '+' })
			case "zones":
				spec.Zones = nil
				for _, zone := range value {
					spec.Zones = append(spec.Zones, autoscaling.Zone{Name: string(zone)})
				}
			case "migrating", "each-change", "allow-jobs", "manual", "mortal":
				setTraits(spec, key)
			case "warm":
				spec.Max = spec.Desired + 1
				setTraits(spec, key)
			}
		}
	}
	if tx.GroupByID(name.Namespace, name.ID) != nil {
		req := controltest.EditGroup(tx.Reader, name, edit)
		req.DesiredNamed = true
		return errorOf(w.ops.UpdateGroup(tx, req))
	}
	spec := autoscaling.DefaultGroupSpec()
	spec.Min, spec.Max, spec.Desired, spec.LaunchTimeout = 0, 1, 1, 2*time.Minute
	spec.Configuration = autoscaling.ConfigurationRef{ID: name.ID}
	spec.Zones = []autoscaling.Zone{{Name: "a"}, {Name: "b"}}
	rollout := spec.RolloutOrDefault()
	rollout.OnChange, rollout.CheckpointDelay, rollout.BakeTime = true, 5*time.Second, 10*time.Second
	spec.Rollout = &rollout
	edit(&spec)
	return errorOf(w.ops.CreateGroup(tx, control.CreateGroupRequest{
		Namespace: name.Namespace, NewMeta: control.NewMeta{ID: name.ID}, Spec: spec, DesiredNamed: true,
	}))
}
