package proxmox

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// briefWait is for how long a task is watched whose end need not be awaited.
const briefWait = 3 * time.Second

// Start records the start in the mark afterwards. Until then the node's history of tasks has it.
func (p *platform) Start(ctx context.Context, s cloud.Server) error {
	v, overview, err := p.locate(ctx, s.ID)
	if err != nil || v.mark.Stage != configured {
		return err
	}
	if err := p.powerOn(ctx, v); err != nil {
		return p.noteFailure(v.Node, v.mark, err)
	}
	err = p.recordStart(ctx, overview, v.mark)
	if hasClass(err, providers.Unauthorized, providers.Failed) { // which would fail the launch of a guest that runs
		return tryLater(time.Second, "%s", err)
	}
	return err
}

func (p *platform) recordStart(ctx context.Context, s *overview, m mark) error {
	v, err := p.locateIn(ctx, s, m.VMID, m.origin())
	if err != nil || v.mark.Stage != configured {
		return err
	}
	v.mark.Stage = started
	if err := p.writeMark(ctx, v); err != nil {
		return err
	}
	p.remember(v)
	return nil
}

// recordPause is the time after a machine's last read in which a listing leaves its mark to Start.
const recordPause = time.Minute

// recordMissedStarts completes each Start that has ended before it wrote the mark. Nobody calls it again for a machine
// that runs, which would count as never started once its task has left the history.
func (p *platform) recordMissedStarts(ctx context.Context, s *overview, servers map[int]cloud.Server) {
	ctx, cancel := context.WithTimeout(ctx, briefWait)
	defer cancel()
	for vmid, v := range p.allKnown() {
		server, isListed := servers[vmid]
		hasRun := server.State == cloud.Running || server.State == cloud.Stopped
		isDue := v.mark.Stage == configured && s.vms[vmid].Lock == "" && time.Since(v.readTime) >= recordPause
		if isListed && hasRun && isDue && p.isLive(v.mark.instance()) {
			_ = p.recordStart(ctx, s, v.mark) // a later listing tries again
		}
	}
}

// powerOn succeeds if the machine runs afterwards. A start that has timed out may leave a guest that takes a task.
func (p *platform) powerOn(ctx context.Context, v vm) error {
	failed := p.api.run(ctx, form(http.MethodPost, v.path()+"/status/start", nil))
	if says(failed, "already running") {
		return nil
	}
	if !hasClass(failed, providers.Failed) {
		return failed
	}
	now, err := p.status(ctx, v)
	switch {
	case err != nil:
		return tryLater(time.Second, "%s", failed)
	case now.runs() && now.QMPStatus != "prelaunch":
		return nil
	}
	return failed
}

func (p *platform) powerOff(ctx context.Context, v vm) error {
	values := url.Values{}
	if v.HAState == "" {
		values.Set("overrule-shutdown", "1") // whose task holds the machine's lock
	}
	return p.api.run(ctx, form(http.MethodPost, v.path()+"/status/stop", values))
}

// Delete deletes the seed before the machine, so that a repeated call still finds out about it.
func (p *platform) Delete(ctx context.Context, s cloud.Server) error {
	isOverdue, err := p.awaitGuest(ctx, s)
	if err != nil {
		return err
	}
	if err := p.deletions.take(ctx); err != nil {
		return err
	}
	defer p.deletions.release()
	v, overview, err := p.locate(ctx, s.ID)
	if err != nil {
		return err
	}
	if err := p.endCrashedQEMU(ctx, v); err != nil {
		return err
	}
	if err := v.checkDeletable(); err != nil {
		return err
	}
	if err := p.unprotect(ctx, v); err != nil {
		return err
	}
	now, err := p.status(ctx, v)
	if err == nil && now.runs() {
		if !isOverdue && v.mark.Stage != cloned {
			return tryLater(time.Second, "VM %d has been started again", v.VMID)
		}
		err = p.powerOff(ctx, v)
	}
	if err == nil {
		err = p.deleteDisks(ctx, overview, v)
	}
	if err != nil {
		return err
	}
	// A storage that fails or hangs does not keep the machine. The sweep deletes the seed later.
	brief, cancel := context.WithTimeout(ctx, briefWait+p.latency())
	defer cancel()
	err = p.api.run(brief, seedDeletion(v.Node, v.mark.Seed))
	storage, _ := splitVolume(v.mark.Seed)
	if hasClass(err, providers.Unauthorized) && storage == p.settings.SeedStorage { // a former one may be gone with its rights
		return err
	}
	return p.destroy(ctx, v)
}

// endCrashedQEMU frees the memory of a crashed guest, which gets no stop, also if its deletion has to wait.
func (p *platform) endCrashedQEMU(ctx context.Context, v vm) error {
	if err := v.checkUnlocked(); err != nil {
		return err
	}
	now, err := p.status(ctx, v)
	if err != nil || !now.hasCrashed() {
		return err
	}
	return p.powerOff(ctx, v)
}

// checkDeletable returns an error while people keep the machine, or may want to. One that they have restored may be
// leaving only because it was off for that, unless a stop has accepted the restore.
func (v vm) checkDeletable() error {
	switch err := v.checkUnlocked(); {
	case err != nil:
		return err
	case v.config["protection"] == "1" && v.mark.Stage != cloned:
		return providers.Errorf(providers.Failed, "VM %d is protected in Proxmox: `qm set %[1]d --protection 0` lets it be deleted", v.VMID)
	case v.isRestored():
		return providers.Errorf(providers.Failed,
			"VM %d has been restored, and is left alone: clone it if you need it, then `qm destroy %[1]d`", v.VMID)
	}
	return nil
}

// unprotect lifts the protection that a clone has from its template.
func (p *platform) unprotect(ctx context.Context, v vm) error {
	if v.config["protection"] != "1" {
		return nil
	}
	return p.update(ctx, v, url.Values{"protection": {"0"}})
}
