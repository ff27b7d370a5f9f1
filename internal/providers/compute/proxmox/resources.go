package proxmox

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	mib = 1 << 20
	// nodeTimeout bounds the requests to one node that a call about all of them makes.
	nodeTimeout = 10 * time.Second
)

// resource is a node, a storage on a node, or a virtual machine.
type resource struct {
	Type    string
	Node    string
	VMID    int
	Storage string
	Lock    string
	Tags    scalar
	HAState string
	Shared  scalar
	// QMPStatus is only in the status of one machine, or with byQEMU. It is "prelaunch" while QEMU runs a guest
	// that has not booted.
	QMPStatus string

	// In an overview, these are up to ten seconds old, or missing.
	Name          string
	Status        string
	Template      scalar
	Uptime        float64
	CPU, MaxCPU   float64
	Mem, MaxMem   float64
	Disk, MaxDisk float64
	NetIn, NetOut float64 // the bytes since its QEMU has started
}

func (r resource) path() string { return fmt.Sprintf("/nodes/%s/qemu/%d", r.Node, r.VMID) }

func (r resource) runs() bool { return r.Status == "running" }

func (r resource) isAvailable() bool { return r.Status == "available" }

// changingLock returns the lock, if its task may change the configuration.
func (r resource) changingLock() string {
	if r.Lock == backupLock {
		return ""
	}
	return r.Lock
}

// guestStatus returns the status of QMP, which an overview has in Status.
func (r resource) guestStatus() string { return cmp.Or(r.QMPStatus, r.Status) }

// isHalted reports whether there is a QEMU that does not run its guest, for any reason.
func (r resource) isHalted() bool {
	return !slices.Contains([]string{"running", "stopped", "unknown", ""}, r.guestStatus())
}

// isFrozen reports whether QEMU has halted the guest between its boot and its end, and not for a task.
func (r resource) isFrozen() bool {
	status := r.guestStatus()
	mayBeForTask := r.Lock != "" || status == "prelaunch" || status == "shutdown" || status == "inmigrate"
	hasOtherCause := r.isHalted() && !mayBeForTask
	return r.isHaltedByError() || hasOtherCause
}

// hasEnded reports whether a present status shows the machine off, or its guest crashed.
func (r resource) hasEnded() bool { return !r.runs() || r.hasCrashed() }

// bootEnd returns when a running guest is taken to have booted.
func (r resource) bootEnd() time.Time { return r.startTime().Add(bootTime) }

func (r resource) startTime() time.Time {
	return time.Now().Add(-time.Duration(r.Uptime) * time.Second)
}

// overview is all that the token sees of the cluster. Which machines exist, and where, is current.
type overview struct {
	time     time.Time // of the request
	latency  time.Duration
	nodes    map[string]resource
	vms      map[int]resource
	storages []resource
}

// overview asks a node that has the quorum. Others may not know of the latest machines. Several URLs mean a cluster, so
// a node that knows only itself has then booted without corosync, or has left.
func (c *client) overview(ctx context.Context) (*overview, error) {
	hasSeveral := len(c.urls) > 1
	for range len(c.urls) + 1 { // a round in which the URL changes proves nothing
		turn := c.current.Load()
		s, err := c.resources(ctx)
		if err != nil {
			return nil, err
		}
		mayBeAstray := hasSeveral && len(s.nodes) == 1
		if 2*len(s.online()) > len(s.nodes) && !mayBeAstray {
			return s, nil
		}
		isQuorate, err := c.isQuorate(ctx)
		if err != nil {
			return nil, err
		}
		isSameNode := !hasSeveral || c.current.Load() == turn
		if isQuorate && isSameNode {
			return s, nil
		}
		c.leave(turn)
	}
	return nil, providers.Errorf(providers.Unavailable,
		"no Proxmox node in urls has the quorum (a node without a cluster must be the only entry)")
}

// isQuorate asks the node, since the votes of nodes differ, and a device may have one.
func (c *client) isQuorate(ctx context.Context) (bool, error) {
	type member struct{ Quorate scalar }
	var members []member
	err := c.get(ctx, "/cluster/status", &members)
	return slices.Contains(members, member{"1"}), err
}

func (c *client) resources(ctx context.Context) (*overview, error) {
	s := &overview{time: time.Now(), nodes: map[string]resource{}, vms: map[int]resource{}}
	var all []resource
	err := c.get(ctx, "/cluster/resources", &all)
	s.latency = time.Since(s.time)
	for _, r := range all {
		switch r.Type {
		case "node":
			s.nodes[r.Node] = r
		case "qemu":
			s.vms[r.VMID] = r
		case "storage":
			s.storages = append(s.storages, r)
		}
	}
	if err == nil && len(s.nodes) == 0 {
		err = providers.Errorf(providers.Unavailable, "the Proxmox server lists no nodes")
	}
	return s, err
}

// isOnline is also true for the status "unknown", which says only that the node sends no statistics.
func (s *overview) isOnline(node string) bool {
	n, isMember := s.nodes[node]
	return isMember && n.Status != "offline"
}

func (s *overview) online() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.nodes)), func(node string) bool { return !s.isOnline(node) })
}

// storage returns zero if the node does not have it, or the token does not see it.
func (s *overview) storage(node, name string) resource {
	for _, r := range s.storages {
		if r.Node == node && r.Storage == name {
			return r
		}
	}
	return resource{}
}

// shows reports whether the machine is visible and past its creation.
func (s *overview) shows(vmid int) bool {
	r, isVisible := s.vms[vmid]
	return isVisible && r.Lock != "clone"
}

// isTaken reports whether any guest has the id, also one that the token does not see.
func (c *client) isTaken(ctx context.Context, vmid int) (bool, error) {
	var free scalar
	err := c.get(ctx, fmt.Sprint("/cluster/nextid?vmid=", vmid), &free)
	if says(err, "already exists") {
		return true, nil
	}
	if err == nil && int(free.number()) != vmid {
		err = providers.Errorf(providers.UnknownOutcome, "the server does not tell whether VM %d exists", vmid)
	}
	return false, err
}

// statusQuery is how a node finds out the status of its machines.
type statusQuery string

const (
	byProcess statusQuery = ""
	// byQEMU adds QMPStatus, for which the node asks each of its machines.
	byQEMU statusQuery = "?full=1"
)

// vmsOf returns the machines of a node as they are now.
func (c *client) vmsOf(ctx context.Context, node string, query statusQuery) (map[int]resource, error) {
	var all []resource
	err := c.get(ctx, "/nodes/"+node+"/qemu"+string(query), &all)
	vms := map[int]resource{}
	for _, r := range all {
		r.Node = node
		vms[r.VMID] = r
	}
	return vms, err
}

// askNodes asks all nodes at the same time. It returns the results of those that respond, and the errors of the others.
func askNodes[T any](
	ctx context.Context, nodes []string, ask func(ctx context.Context, node string) (T, error),
) (map[string]T, map[string]error) {
	return askNodesWithin(ctx, nodeTimeout, nodes, ask)
}

func askNodesWithin[T any](
	ctx context.Context, timeout time.Duration, nodes []string, ask func(ctx context.Context, node string) (T, error),
) (map[string]T, map[string]error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	results := map[string]T{}
	errs := map[string]error{}
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, node := range nodes {
		calls.Go(func() {
			result, err := ask(ctx, node)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				errs[node] = err
				return
			}
			results[node] = result
		})
	}
	calls.Wait()
	return results, errs
}
