package proxmox

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// minFreeBytes is what the storage of a new machine must have. A thin clone succeeds without it, and its guest fails.
const minFreeBytes = 256 * mib

// site is a node for a new machine, and where its disk comes from and goes.
type site struct {
	node      string
	template  vm
	storage   string
	memoryMiB int
}

// sites returns the nodes of the zone that can clone the template. If there is none, it returns why.
func (p *platform) sites(ctx context.Context, s *overview, spec providers.MachineSpec, x extras) ([]site, error) {
	nodes, err := s.nodesOf(spec.Zone)
	if err != nil {
		return nil, err
	}
	templates, errs := askNodes(ctx, s.online(), func(ctx context.Context, node string) ([]vm, error) {
		return p.templatesOf(ctx, node, spec.Image)
	})
	var sites []site
	var obstacle, lack, silence error // in the order in which they explain that there is no site
	for _, node := range nodes {
		own, responds := templates[node]
		template, hasTemplate := s.templateFor(node, templates, x)
		cores := s.nodes[node].MaxCPU
		switch {
		case errors.Is(errs[node], providers.ErrBudgetSpent), ctx.Err() != nil:
			return nil, cmp.Or[error](errs[node], tryLater(time.Second, "%s", ctx.Err()))
		case !responds:
			silence = providers.Errorf(providers.OutOfCapacity, "%w", cmp.Or(errs[node], nodeIsSilent(node)))
		case len(own) > 1:
			return nil, invalid(phrase.TwoTemplates+" on node %s", spec.Image, node)
		case !hasTemplate:
			lack = s.explainNoTemplate(node, spec.Image, templates, x)
		case cores > 0 && float64(spec.CPUMillis) > 1000*cores: // only its start would fail
			obstacle = providers.Errorf(providers.OutOfCapacity, "cpuMillis %d is above the %g CPUs of node %s", spec.CPUMillis, cores, node)
		default:
			at := site{
				node: node, template: template,
				storage:   cmp.Or(x.Storage, template.config.storageOf(template.config.bootDisk())),
				memoryMiB: cmp.Or(int(spec.MemoryMiB), template.config.memoryMiB()),
			}
			if obstacle = p.checkStorages(s, at); obstacle == nil {
				sites = append(sites, at)
			}
		}
	}
	if len(sites) == 0 {
		return nil, cmp.Or(obstacle, lack, silence)
	}
	return sites, nil
}

// nodesOf returns the node that a zone names, or all for the default zone. Zones have only small letters.
func (s *overview) nodesOf(zone string) ([]string, error) {
	all := slices.Sorted(maps.Keys(s.nodes))
	nodes := slices.DeleteFunc(slices.Clone(all), func(node string) bool {
		return zone != autoscaling.DefaultZone && !strings.EqualFold(node, zone)
	})
	if len(nodes) == 0 { // it may have left the cluster, and other zones still work
		return nil, providers.Errorf(providers.OutOfCapacity, "zone %s is no Proxmox node; the nodes are %s", zone, strings.Join(all, ", "))
	}
	for _, node := range nodes {
		if n := s.nodes[node]; n.Status == "online" && n.MaxMem == 0 {
			return nil, lacksRight("Sys.Audit", "/nodes/"+node)
		}
	}
	return nodes, nil
}

// templatesOf returns the node's templates that have the name now.
// If the name moves to another template, only later launches get that one, and a rollback cannot return to the old one.
func (p *platform) templatesOf(ctx context.Context, node, name string) (templates []vm, err error) {
	all, err := p.api.vmsOf(ctx, node, byProcess)
	for _, r := range all {
		if r.Name != name || r.Template != "1" {
			continue
		}
		template, err := p.read(ctx, r)
		if err != nil {
			return nil, err
		}
		templates = append(templates, template)
	}
	return templates, err
}

// templateFor returns the node's own template, or else one of another node with which it shares the storages.
// Of those it prefers one that is not locked.
func (s *overview) templateFor(node string, templates map[string][]vm, x extras) (best vm, isFound bool) {
	if own := templates[node]; len(own) > 0 {
		return own[0], true
	}
	for _, other := range slices.Sorted(maps.Keys(templates)) {
		if len(templates[other]) != 1 {
			continue
		}
		template := templates[other][0]
		needsAnother := !isFound || best.Lock != ""
		if needsAnother && !s.isLocal(node, x.Storage) && len(s.localDrives(node, template)) == 0 {
			best = template
			isFound = true
		}
	}
	return best, isFound
}

// isLocal is also true for a storage that the token does not see.
func (s *overview) isLocal(node, storage string) bool {
	return storage != "" && s.storage(node, storage).Shared != "1"
}

// localDrives returns the keys of the drives that keep a template of another node from being cloned to this one.
func (s *overview) localDrives(node string, template vm) []string {
	return slices.DeleteFunc(append(template.config.drives(), "efidisk0", "tpmstate0"), func(drive string) bool {
		return !s.isLocal(node, template.config.storageOf(drive))
	})
}

// explainNoTemplate returns why the node has no template to clone. Another node may share several of that name, or
// only a part of one.
func (s *overview) explainNoTemplate(node, name string, templates map[string][]vm, x extras) error {
	for _, other := range slices.Sorted(maps.Keys(templates)) {
		for _, template := range templates[other] {
			if _, servesAlone := s.templateFor(node, map[string][]vm{other: {template}}, x); servesAlone {
				return providers.Errorf(providers.OutOfCapacity, phrase.TwoTemplates+" on node %s", name, other)
			}
			if local := s.localDrives(node, template); len(local) > 0 && !slices.Contains(local, template.config.bootDisk()) {
				return providers.Errorf(providers.OutOfCapacity,
					"template %s has %s in storage %s, which node %s does not share or the token does not see: remove or move that drive",
					name, local[0], template.config.storageOf(local[0]), node)
			}
		}
	}
	return providers.Errorf(providers.OutOfCapacity,
		phrase.NoTemplate+" on node %s, or in shared storage on a node that is online", name, node)
}

// checkStorages returns an error unless the node has space for the disk and the seed.
func (p *platform) checkStorages(s *overview, at site) error {
	if at.storage == "" {
		return invalid("template %s has no disk", at.template.Name)
	}
	for _, need := range []struct {
		storage string
		bytes   float64
	}{{at.storage, minFreeBytes}, {p.settings.SeedStorage, mib}} {
		r := s.storage(at.node, need.storage)
		if r.Storage == "" {
			return providers.Errorf(providers.OutOfCapacity, "node %s has no storage %s, or %w",
				at.node, need.storage, lacksRight("Datastore.Audit", "/storage/"+need.storage))
		}
		if r.MaxDisk > 0 && r.MaxDisk-r.Disk < need.bytes {
			return providers.Errorf(providers.OutOfCapacity, phrase.StorageFull, need.storage, at.node)
		}
	}
	return nil
}

// avoidTime is for how long a node is a group's last choice after a launch has failed there. It would otherwise be the
// first each time, since it has the fewest machines.
const avoidTime = 20 * time.Minute

type groupOnNode struct{ namespace, group, node string }

func (m mark) groupOn(node string) groupOnNode {
	return groupOnNode{m.Labels[cloud.NamespaceLabel], m.Labels[cloud.GroupLabel], node}
}

// avoid makes the node the last choice of the mark's group.
func (p *platform) avoid(node string, m mark) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failed[m.groupOn(node)] = time.Now()
}

// noteFailure has the mark's group avoid the node, if the error of a launch may be due to that.
// It returns the error, as incidental until a launch fails that could avoid the first such node, or on a second one.
func (p *platform) noteFailure(node string, m mark, err error) error {
	if !hasClass(err, providers.Failed, providers.OutOfCapacity) {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	hasFailedBefore := func(other string) bool {
		t, hasFailed := p.failed[m.groupOn(other)]
		isOfSameWave := other == node && !t.Before(m.Created)
		return hasFailed && !isOfSameWave
	}
	nodes := p.latest.online()
	mayBeTheNode := len(nodes) > 1 && !slices.ContainsFunc(nodes, hasFailedBefore)
	p.failed[m.groupOn(node)] = time.Now()
	if mayBeTheNode {
		return incidental{err}
	}
	return err
}

// reserve chooses the site with the fewest machines of the group, and then with the most free memory. Those that are
// likely to fail come last. The machine counts there until its clone has ended, by when it is known.
func (p *platform) reserve(s *overview, sites []site, m mark) (site, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	free, siblings := p.load(s, m)
	maps.DeleteFunc(p.failed, func(_ groupOnNode, t time.Time) bool { return time.Since(t) > avoidTime })
	risk := func(at site) int {
		hasStorages := s.storage(at.node, at.storage).isAvailable() && s.storage(at.node, p.settings.SeedStorage).isAvailable()
		if _, hasFailed := p.failed[m.groupOn(at.node)]; hasFailed || !hasStorages || at.template.Lock != "" {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(sites, func(a, b site) int {
		return cmp.Or(risk(a)-risk(b), cmp.Compare(siblings[a.node], siblings[b.node]), cmp.Compare(free[b.node], free[a.node]))
	})
	for _, at := range sites {
		if free[at.node] >= at.memoryMiB || !p.settings.CheckMemory {
			m.MemoryMiB = at.memoryMiB
			p.planned[m.instance()] = vm{resource: resource{Node: at.node, VMID: m.VMID}, mark: m}
			return at, nil
		}
	}
	at := sites[0]
	if s.nodes[at.node].MaxMem == 0 {
		return at, providers.Errorf(providers.OutOfCapacity, "node %s does not report its memory: check that pvestatd runs", at.node)
	}
	return at, providers.Errorf(providers.OutOfCapacity, phrase.NodeLacksRoom+": %d MiB, and the machine needs %d",
		at.node, max(0, free[at.node]), at.memoryMiB)
}

// load returns the free MiB of each node, and how many machines of the mark's group it has. A machine of any instance
// counts with all its memory, also before it uses that. The caller holds the mutex.
func (p *platform) load(s *overview, m mark) (free, siblings map[string]int) {
	free = map[string]int{}
	siblings = map[string]int{}
	for name, node := range s.nodes {
		free[name] = int((node.MaxMem - node.Mem) / mib)
	}
	all := maps.Clone(p.known)
	for _, v := range p.planned {
		all[v.VMID] = v
	}
	for vmid, v := range all {
		if p.originOf(v) == "" || !v.holdsMemory() {
			continue
		}
		node := cmp.Or(s.vms[vmid].Node, v.Node)
		free[node] -= max(0, v.mark.MemoryMiB-int(s.vms[vmid].Mem/mib))
		if v.mark.hasSame(m, cloud.ClusterLabel, cloud.NamespaceLabel, cloud.GroupLabel) {
			siblings[node]++
		}
	}
	return free, siblings
}
