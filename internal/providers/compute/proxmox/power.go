package proxmox

import (
	"cmp"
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
	err = p.api.run(ctx, form(http.MethodPost, v.path()+"/status/start", nil))
	if err != nil && !says(err, "already running") {
		p.noteFailure(v.Node, v.mark, err)
		return err
	}
	v, err = p.locateIn(ctx, overview, v.VMID, v.mark.instance())
	if err != nil {
		return err
	}
	v.mark.Stage = started
	return p.writeMark(ctx, v)
}

// WaitsForShutdown implements cloud.Patient. The task of a shutdown fails after a minute, and leaves the guest running.
func (*platform) WaitsForShutdown() {}

func (p *platform) Stop(ctx context.Context, s cloud.Server, force bool) error {
	v, _, err := p.locate(ctx, s.ID)
	if err = cmp.Or(err, v.checkUnlocked()); err != nil {
		return err
	}
	v.isEnding = true
	p.remember(v)
	if force {
		return p.powerOff(ctx, v)
	}
	return p.shutDown(ctx, v)
}

// shutDown does not wait for the guest. It returns an error if a new lock has kept the request from reaching it.
func (p *platform) shutDown(ctx context.Context, v vm) error {
	var id string
	err := p.api.call(ctx, form(http.MethodPost, v.path()+"/status/shutdown", nil), &id)
	if says(err, "is paused") { // like a guest that ignores the request
		return nil
	}
	if err != nil {
		return err
	}
	brief, cancel := context.WithTimeout(ctx, briefWait)
	defer cancel()
	if err := p.api.await(brief, id); says(err, "is locked") {
		return err
	}
	return nil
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
	if err := p.deletions.take(ctx); err != nil {
		return err
	}
	defer p.deletions.release()
	v, _, err := p.locate(ctx, s.ID)
	if err = cmp.Or(err, v.checkUnlocked()); err != nil {
		return err
	}
	if err := p.unprotect(ctx, v); err != nil {
		return err
	}
	now, err := p.status(ctx, v)
	if err == nil && now.runs() {
		err = p.powerOff(ctx, v)
	}
	if err == nil {
		err = p.deleteDisks(ctx, v)
	}
	if err != nil {
		return err
	}
	// A storage that fails or hangs does not keep the machine. The sweep deletes the seed later.
	brief, cancel := context.WithTimeout(ctx, briefWait)
	defer cancel()
	err = p.api.run(brief, seedDeletion(v.Node, v.mark.Seed))
	storage, _ := splitVolume(v.mark.Seed)
	if hasClass(err, providers.Unauthorized) && storage == p.settings.SeedStorage { // a former one may be gone with its rights
		return err
	}
	return p.api.run(ctx, request{method: http.MethodDelete, path: v.path() + "?purge=1"})
}

// unprotect lifts the protection that a clone has from its template. It returns an error for one that a person has set.
func (p *platform) unprotect(ctx context.Context, v vm) error {
	switch {
	case v.config["protection"] != "1":
		return nil
	case v.mark.Stage == cloned:
		return p.update(ctx, v, url.Values{"protection": {"0"}})
	}
	return providers.Errorf(providers.Failed, "VM %d is protected in Proxmox: `qm set %[1]d --protection 0` lets it be deleted", v.VMID)
}
