package proxmox

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// platform implements cloud.Platform. What it remembers saves requests; each change follows a fresh read of the machine.
type platform struct {
	name     string // of the provider; a cluster may have several on one Proxmox
	settings *Settings
	api      *client
	// isLive, isPending, liveMachines, isReleased and leavingFor ask the state.
	isLive       func(instance string) bool
	isPending    func(instance string) bool
	liveMachines func() map[string]string
	isReleased   func(id string) bool
	leavingFor   func(instance string) time.Duration
	clones       slots
	deletions    slots

	mu      sync.Mutex
	known   map[int]vm    // by VMID
	planned map[string]vm // by instance, until its clone or its resume has ended
	silent  []string      // the problems with nodes, frozen guests and lost marks, by the last listing
	cutOff  map[int]bool  // by VMID; see noteCutOff
	isBlind bool          // listings fail, so no machine is seen to run
	swept   sweepResult
	latest  *overview
	failed  map[groupOnNode]time.Time // when a launch has last failed there
	// slowClones has the instances whose clones have outlasted their calls. Each holds a slot.
	slowClones map[string]bool
	shutdowns  map[int]shutdown       // by VMID
	sightings  map[int]sighting       // by VMID
	traffic    map[int]traffic        // by VMID
	destroyed  map[string]destruction // by task
	qemuHangs  map[string]time.Time   // by node: when its QEMUs have last failed to respond in time
}

func newPlatform(s *Settings, d providers.Dependencies, api *client) *platform {
	p := &platform{
		name: d.Name, settings: s, api: api,
		isLive:       func(string) bool { return true },
		isPending:    func(string) bool { return false },
		liveMachines: func() map[string]string { return nil },
		isReleased:   func(string) bool { return false },
		leavingFor:   func(string) time.Duration { return 0 },
		clones:       make(slots, maxDiskTasks),
		deletions:    make(slots, maxDiskTasks),
		known:        map[int]vm{},
		planned:      map[string]vm{},
		latest:       &overview{},
		failed:       map[groupOnNode]time.Time{},
		slowClones:   map[string]bool{},
		shutdowns:    map[int]shutdown{},
		sightings:    map[int]sighting{},
		destroyed:    map[string]destruction{},
		qemuHangs:    map[string]time.Time{},
	}
	if d.IsLive != nil {
		p.isLive = d.IsLive
	}
	if d.IsPending != nil {
		p.isPending = d.IsPending
	}
	if d.LeavingFor != nil {
		p.leavingFor = d.LeavingFor
	}
	if d.LiveMachines != nil {
		p.liveMachines = func() map[string]string { return d.LiveMachines(d.Name) }
	}
	if d.IsReleased != nil {
		p.isReleased = func(id string) bool { return d.IsReleased(d.Name, id) }
	}
	return p
}

func (*platform) Catalog(context.Context) (autoscaling.Catalog, error) {
	return autoscaling.Catalog{}, nil
}

// Store goes by the authority that each cluster creates for itself, also if its nodes show other certificates.
// A regenerated authority counts as another cluster: if AS has machines, it launches nothing until
// `asctl provider forget-machines`.
func (p *platform) Store(ctx context.Context) (string, error) {
	var certificates []struct{ Filename, Fingerprint string }
	if err := p.api.get(ctx, "/nodes/localhost/certificates/info", &certificates); err != nil {
		return "", err
	}
	for _, c := range certificates {
		if c.Filename == "pve-root-ca.pem" {
			return strings.ReplaceAll(c.Fingerprint, ":", ""), nil
		}
	}
	return "", providers.Errorf(providers.Unavailable, "the Proxmox node has no pve-root-ca.pem")
}

// ListsWithoutContact implements cloud.Partitioned.
func (*platform) ListsWithoutContact() {}

// Problems implements providers.ProblemReporter.
func (p *platform) Problems() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Concat(p.silent, slices.Sorted(maps.Values(p.swept.problems)), p.leftDisks())
}

// IsUnreachable implements providers.ProblemReporter.
func (p *platform) IsUnreachable(machineID string) bool {
	vmid, _ := splitID(machineID)
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.isBlind || p.cutOff[vmid]
}
