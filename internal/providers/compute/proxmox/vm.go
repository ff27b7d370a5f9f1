package proxmox

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// vm is a virtual machine as it was last read.
type vm struct {
	resource
	config   vmConfig
	mark     mark
	readTime time.Time
	// server is zero unless its state was read after the configuration, and after the last change.
	server cloud.Server
	// heldMemory is what holdsMemory said before this read.
	heldMemory bool
	// isEnding is set if this node has asked it to stop.
	isEnding bool
	// frozenTime is when this node last saw its guest frozen.
	frozenTime time.Time
}

// uptime returns for how long the guest had run when the status was taken. A reset does not restart QEMU, so it counts
// from the last freeze too. It is never 0.
func (v vm) uptime(status resource, taken time.Time) time.Duration {
	ofQEMU := time.Duration(status.Uptime) * time.Second
	return max(min(ofQEMU, taken.Sub(v.frozenTime)), time.Second)
}

// originOf returns the instance, of any cluster, for which the machine was created. It is "" for what people have
// made of one: a copy, a template, or a backup that was restored after the machine was deleted.
func (p *platform) originOf(v vm) string {
	isRevived := v.isRestored() && !p.isLive(v.mark.instance()) && !p.hasOutlivedInstance(v)
	if v.mark.VMID != v.VMID || v.config["template"] == "1" || isRevived {
		return ""
	}
	return v.mark.origin()
}

// hasOutlivedInstance reports whether the state has the machine as released, or as that of a later instance.
func (p *platform) hasOutlivedInstance(v vm) bool {
	id := v.mark.server(cloud.Running).ID
	return p.isReleased(id) || p.liveMachines()[id] != ""
}

// isRestored reports whether people have put a backup or a snapshot in the machine's place.
func (v vm) isRestored() bool {
	return v.mark.Generation != "" && v.mark.Generation != string(v.config["vmgenid"])
}

// read returns the machine with its present configuration.
func (p *platform) read(ctx context.Context, r resource) (vm, error) {
	v := vm{resource: r, readTime: time.Now()}
	if err := p.api.get(ctx, r.path()+"/config", &v.config); err != nil {
		return vm{}, err
	}
	v.Name = string(v.config["name"])
	v.Lock = string(v.config["lock"])
	v.mark = markIn(string(v.config["description"]), v.VMID)
	p.remember(v)
	return v, nil
}

// remember keeps the machine, unless it has been read again meanwhile.
func (p *platform) remember(v vm) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last, isKnown := p.known[v.VMID]
	v.heldMemory = isKnown && last.holdsMemory()
	if last.frozenTime.After(v.frozenTime) {
		v.frozenTime = last.frozenTime
	}
	last.frozenTime = v.frozenTime
	if last.readTime.After(v.readTime) {
		last.isEnding = last.isEnding || v.isEnding
		v = last
	}
	v.isEnding = v.isEnding || last.isEnding
	p.known[v.VMID] = v
}

func (p *platform) allKnown() map[int]vm {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.known)
}

// overview also forgets the machines that are gone.
func (p *platform) overview(ctx context.Context) (*overview, error) {
	s, err := p.api.overview(ctx)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !s.time.Before(p.latest.time) {
		p.latest = s
		p.noteSightings(s)
		maps.DeleteFunc(p.sightings, func(vmid int, _ sighting) bool { return !s.shows(vmid) })
	}
	maps.DeleteFunc(p.known, func(vmid int, v vm) bool { return !s.shows(vmid) && !v.readTime.After(s.time) })
	maps.DeleteFunc(p.shutdowns, func(vmid int, _ shutdown) bool { return !s.shows(vmid) })
	return s, nil
}

// locate reads the machine with a server's id on whichever node has it now. It returns NotFound if its VMID is free, or
// is that of another machine.
func (p *platform) locate(ctx context.Context, id string) (vm, *overview, error) {
	s, err := p.overview(ctx)
	if err != nil {
		return vm{}, nil, err
	}
	vmid, instance := splitID(id)
	v, err := p.locateIn(ctx, s, vmid, instance)
	return v, s, err
}

func (p *platform) locateIn(ctx context.Context, s *overview, vmid int, instance string) (vm, error) {
	r, isVisible := s.vms[vmid]
	if !isVisible {
		return vm{}, p.explainAbsence(ctx, vmid)
	}
	if !s.isOnline(r.Node) {
		return vm{}, nodeIsSilent(r.Node)
	}
	v, err := p.read(ctx, r)
	hasNoMark := v.mark.VMID == 0
	switch {
	case hasClass(err, providers.Unauthorized): // also the response for a machine that has just been deleted
		return vm{}, p.explainAbsence(ctx, vmid)
	case err != nil:
		return vm{}, err
	case p.originOf(v) == instance:
		return v, nil
	case hasNoMark && v.Lock != "": // it is being deleted or restored
		return vm{}, v.checkUnlocked()
	case v.hasLostMark(instance):
		return vm{}, p.explainLostMark(ctx, v)
	}
	return vm{}, providers.Errorf(providers.NotFound, phrase.MachineIDTaken, strconv.Itoa(vmid))
}

// hasLostMark reports whether only the machine's name or seed still shows that it is the instance's.
func (v vm) hasLostMark(instance string) bool {
	if v.mark.VMID == v.VMID || v.config["template"] == "1" {
		return false
	}
	hasSeed := strings.Contains(string(v.config[v.config.seedDrive()]), cloud.Name(instance)+"-")
	return hasSeed || v.Name == cloud.Name(instance)
}

// explainLostMark returns a Conflict only once the machine has ended. Until then it may have a task or containers, so it
// must count neither as missing nor as stopped.
func (p *platform) explainLostMark(ctx context.Context, v vm) error {
	now, err := p.status(ctx, v)
	switch {
	case err != nil:
		return err
	case !now.hasEnded():
		return tryLater(time.Second, phrase.MarkIsLost, strconv.Itoa(v.VMID))
	}
	return providers.Errorf(providers.Conflict, phrase.MarkIsLost, strconv.Itoa(v.VMID))
}

// explainAbsence returns the error for a machine that the token does not see.
func (p *platform) explainAbsence(ctx context.Context, vmid int) error {
	isTaken, err := p.api.isTaken(ctx, vmid)
	if !isTaken || !p.isReported(vmid) {
		p.sweepSoon() // it reports a hidden machine, and deletes the seed of one that others have deleted
	}
	switch {
	case err != nil:
		return err
	case isTaken:
		return tryLater(time.Second, phrase.MachineIsAway, strconv.Itoa(vmid))
	}
	return providers.Errorf(providers.NotFound, "VM %d does not exist", vmid)
}

// checkUnlocked returns an error while a backup, a migration or the like keeps the machine from being changed.
func (v vm) checkUnlocked() error {
	if v.Lock == "" || v.Lock == "suspended" { // a hibernated machine can be deleted
		return nil
	}
	return tryLater(time.Second, "VM %d is locked (%s); if no task works on it, run `qm unlock %[1]d` as root", v.VMID, v.Lock)
}

// update changes the configuration, unless others have done so since it was read.
func (p *platform) update(ctx context.Context, v vm, values url.Values) error {
	values.Set("digest", string(v.config["digest"]))
	return p.api.call(ctx, form(http.MethodPut, v.path()+"/config", values), nil)
}

// writeMark stores the machine's mark, and keeps the rest of its description.
func (p *platform) writeMark(ctx context.Context, v vm) error {
	description := markLine.ReplaceAllLiteralString(string(v.config["description"]), v.mark.line())
	return p.update(ctx, v, url.Values{"description": {description}})
}
