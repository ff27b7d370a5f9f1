package proxmox

import (
	"context"
	"net/url"
	"slices"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// holder is what has the VMID of an instance.
type holder int

const (
	nobody       holder = iota
	runningClone        // of the instance, as far as can be told
	lockedClone         // of the instance; its task was killed
	ownMachine
	otherMachine
)

// holderOf also returns the server if it is the instance's own machine.
func (p *platform) holderOf(ctx context.Context, vmid int, instance string) (holder, cloud.Server, error) {
	if isTaken, err := p.api.isTaken(ctx, vmid); err != nil || !isTaken {
		return nobody, cloud.Server{}, err
	}
	s, err := p.overview(ctx)
	if err != nil {
		return nobody, cloud.Server{}, err
	}
	if !s.shows(vmid) {
		seeds, err := p.seeds(ctx, s)
		if !slices.ContainsFunc(seeds, func(f seedFile) bool { return f.instance == instance }) {
			return otherMachine, cloud.Server{}, err
		}
		h, err := p.judgeClone(ctx, s, vmid)
		return h, cloud.Server{}, err
	}
	server, err := p.getIn(ctx, s, vmid, instance)
	if hasClass(err, providers.NotFound, providers.Conflict) {
		return otherMachine, server, nil
	}
	return ownMachine, server, err
}

// judgeClone tells whether the clone that has taken a VMID was killed. A task names only its template, so any clone of
// the token's user may be this one. The machine is checked last, since the task may have ended just now.
func (p *platform) judgeClone(ctx context.Context, s *overview, vmid int) (holder, error) {
	_, user, err := p.api.credentials()
	if err != nil {
		return runningClone, err
	}
	filter := url.Values{"source": {"active"}, "typefilter": {"qmclone"}, "userfilter": {user}}
	for _, node := range s.online() {
		tasks, err := p.api.tasks(ctx, node, filter)
		if err != nil || slices.ContainsFunc(tasks, task.runs) {
			return runningClone, err
		}
	}
	if s, err = p.overview(ctx); err != nil || s.shows(vmid) {
		return runningClone, err
	}
	if isTaken, err := p.api.isTaken(ctx, vmid); err != nil || !isTaken {
		return nobody, err
	}
	return lockedClone, nil
}
