package virtual

import (
	"context"
	"slices"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// capacities are those that hosts report instead of the ones in the cloud's settings.
type capacities struct {
	mu     sync.Mutex
	byHost map[string]providers.Capacity
}

func (c *capacities) of(host string, otherwise providers.Capacity) providers.Capacity {
	c.mu.Lock()
	defer c.mu.Unlock()
	if changed, ok := c.byHost[host]; ok {
		return changed
	}
	return otherwise
}

// Resize changes what a host reports as its capacity.
func (w *World) Resize(host string, to providers.Capacity) {
	w.capacities.mu.Lock()
	defer w.capacities.mu.Unlock()
	if w.capacities.byHost == nil {
		w.capacities.byHost = map[string]providers.Capacity{}
	}
	w.capacities.byHost[host] = to
}

// SwitchOff makes a host silent. Its machines go on.
func (w *World) SwitchOff(host string) {
	w.Cloud.SwitchOff(host, true)
	for _, m := range w.machines() {
		if m.Host == host {
			w.Books.cutOff(m.Instance)
		}
	}
}

// PowerOff makes a host silent and ends its machines.
func (w *World) PowerOff(host string) {
	w.t.Helper()
	w.SwitchOff(host)
	for _, m := range w.machines() {
		if m.Host == host && m.State == providers.MachineRunning {
			w.KillMachine(autoscaling.InstanceID(m.Instance))
		}
	}
}

// SwitchOn lets a host respond again.
func (w *World) SwitchOn(host string) { w.Cloud.SwitchOff(host, false) }

func hostRequest(id string) control.HostRequest {
	return control.HostRequest{Name: control.HostName{Provider: CloudName, ID: id}}
}

// On returns how many live instances are on a host.
func (w *World) On(host string) int64 {
	w.t.Helper()
	taken, _ := w.Leader().View().HostUse("", CloudName, host)
	return taken.Instances
}

// Hosts returns the hosts of the cloud's settings. A node knows them from its own.
func (c compute) Hosts(ctx context.Context) ([]providers.Host, error) { return c.r.w.Cloud.Hosts(ctx) }

var _ providers.HostLister = compute{}

// onHosts checks that drained hosts are empty or say why they are not.
func (w *World) onHosts(v fsm.View) string {
	for h := range v.Hosts(CloudName) {
		taken, _ := v.HostUse("", CloudName, h.ID)
		if h.Drain != nil && taken.Instances > 0 && len(explain.DrainBlockers(v.Reader, h, v.Stamp())) == 0 {
			return "host " + h.ID + " is drained, has instances, and does not say why"
		}
	}
	return ""
}

// hostIDs returns the ids of the cloud's hosts.
func (w *World) hostIDs() (ids []string) {
	for id := range w.opts.Cloud.Hosts {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}
