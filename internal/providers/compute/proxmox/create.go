package proxmox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// Named goes by the mark, since people may rename a machine. It waits for a clone that an earlier call has started.
func (p *platform) Named(ctx context.Context, name string) ([]cloud.Server, error) {
	instance := strings.TrimPrefix(name, cloud.Name(""))
	vmid := p.settings.vmidOf(instance)
	for _, v := range p.allKnown() {
		if p.originOf(v) == instance { // vmids may have changed since
			vmid = v.VMID
		}
	}
	for isCloning := false; ; isCloning = true { // until ctx ends
		holder, server, err := p.holderOf(ctx, vmid, instance)
		switch {
		case isCloning && ctx.Err() != nil:
			return nil, stillCloning(vmid)
		case err != nil:
			return nil, err
		case holder == ownMachine:
			p.endSlowClone(instance)
			return []cloud.Server{server}, nil
		case holder != runningClone:
			p.endSlowClone(instance)
			return nil, nil
		}
		_ = providers.Pause(ctx, maxTaskPause) // the next round returns if ctx has ended
	}
}

func stillCloning(vmid int) error { return tryLater(time.Second, "VM %d: %w", vmid, cloud.ErrBuilding) }

// Create uploads the seed, and then clones the template. So the seed shows whose a clone is while no token can see it.
func (p *platform) Create(ctx context.Context, name string, spec providers.MachineSpec) (_ cloud.Server, err error) {
	x, err := extrasOf(spec)
	if err != nil {
		return cloud.Server{}, err
	}
	if err := p.clones.take(ctx); err != nil {
		return cloud.Server{}, err
	}
	defer func() { p.leaveClone(spec.Instance, errors.Is(err, cloud.ErrBuilding)) }()
	m := mark{
		VMID: p.settings.vmidOf(spec.Instance), Stage: cloned, Address: spec.Address, Labels: spec.Labels,
		Provider: p.name, Created: time.Now().UTC().Truncate(time.Second), StopTimeout: spec.StopTimeout,
	}
	m.Seed = p.seedOf(m)
	at, err := p.place(ctx, m, spec, x)
	if err != nil {
		return cloud.Server{}, err
	}
	m.MemoryMiB = at.memoryMiB
	m.Node = at.node
	err = p.uploadSeed(ctx, at.node, m.Seed, p.seedContent(m, spec))
	hasStalled := hasClass(err, providers.UnknownOutcome) || ctx.Err() != nil
	if hasStalled { // the launch goes on, and would choose the same node
		p.avoid(at.node, m)
	}
	if err == nil {
		err = p.clone(ctx, name, m, at, x)
	}
	if err != nil {
		p.sweepSoon()
		return cloud.Server{}, p.noteFailure(at.node, m, err)
	}
	return p.Get(ctx, m.server(cloud.Building).ID)
}

// place checks that the machine can be created, and reserves a site for it.
func (p *platform) place(ctx context.Context, m mark, spec providers.MachineSpec, x extras) (site, error) {
	if spec.Network != "" && !nameSyntax.MatchString(spec.Network) {
		return site{}, invalid("the network %q of zone %s must be the name of a bridge", spec.Network, spec.Zone)
	}
	if err := p.checkFree(ctx, m); err != nil {
		return site{}, err
	}
	if err := p.checkVisible(ctx, m.VMID); err != nil {
		return site{}, err
	}
	s, err := p.overview(ctx)
	if err != nil {
		return site{}, err
	}
	p.readNew(ctx, s)
	sites, err := p.sites(ctx, s, spec, x)
	if err != nil {
		return site{}, err
	}
	return p.reserve(s, sites, m)
}

// checkFree returns an error if the VMID is taken. It is never replaced by another, which a second leader might not choose.
func (p *platform) checkFree(ctx context.Context, m mark) error {
	holder, _, err := p.holderOf(ctx, m.VMID, m.instance())
	switch {
	case err != nil:
		return err
	case holder == nobody:
		return nil
	case holder == lockedClone:
		p.sweepSoon()
		return mishap(phrase.CloneIsLocked, strconv.Itoa(m.VMID))
	case holder == otherMachine && p.mayBeOffline(m.VMID):
		return mishap("VMID %d is taken by another machine, or by this launch's clone on a node that is offline", m.VMID)
	case holder == otherMachine:
		return mishap(phrase.MachineIDTaken, strconv.Itoa(m.VMID))
	}
	return providers.Errorf(providers.Conflict, "an earlier request has created VM %d", m.VMID)
}

// mayBeOffline reports whether the machine is hidden, and a node is offline whose seeds could tell whose it is.
func (p *platform) mayBeOffline(vmid int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.latest.shows(vmid) && len(p.latest.online()) < len(p.latest.nodes)
}

// checkVisible returns an error if the token would not see a new machine. The server would still create it.
func (p *platform) checkVisible(ctx context.Context, vmid int) error {
	pool := "/pool/" + p.settings.Pool
	for _, path := range []string{pool, fmt.Sprint("/vms/", vmid)} {
		var rights map[string]map[string]scalar
		err := p.api.get(ctx, "/access/permissions?path="+url.QueryEscape(path), &rights)
		if err != nil || rights[path]["VM.Audit"] != "" {
			return err
		}
	}
	return lacksRight("VM.Audit", pool)
}

func (p *platform) clone(ctx context.Context, name string, m mark, at site, x extras) error {
	values := url.Values{
		"newid": {strconv.Itoa(m.VMID)}, "name": {name}, "pool": {p.settings.Pool}, "target": {at.node},
		"description": {markNotice + m.line()}, "full": {"0"},
	}
	if x.FullClone {
		values.Set("full", "1")
	}
	if x.Storage != "" {
		values.Set("storage", x.Storage)
	}
	err := p.api.run(ctx, form(http.MethodPost, at.template.path()+"/clone", values))
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return stillCloning(m.VMID)
	case says(err, "pool '"+p.settings.Pool+"' does not exist"): // the server words it as a failed permission check
		return providers.Errorf(providers.Unauthorized,
			"resource pool %s does not exist: run `pveum pool add %[1]s`, or correct the provider's `pool`", p.settings.Pool)
	case says(err, "Permission check failed"): // the server names no right if one of several would do
		return lacksRight("VM.Allocate", "/pool/"+p.settings.Pool)
	case says(err, "Linked clone feature"):
		return invalid("%w: set fullClone in providerConfig", err)
	}
	return cmp.Or(p.checkFree(ctx, m), blameStorage(err, at.storage, at.node))
}
