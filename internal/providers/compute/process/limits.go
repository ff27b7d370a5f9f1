package process

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/process/cgroup"
)

// Values of the setting cgroups.
const (
	cgroupsAuto     = "auto"
	cgroupsRequired = "required"
	cgroupsOff      = "off"
)

// openGroups finds out whether instances can be limited. The groups of a directory have a parent that is named after its
// store.
func (p *Provider) openGroups(mode, mount string) error {
	if mode == cgroupsOff {
		return nil
	}
	groups, err := cgroup.Open(mount, "as-"+p.storeID)
	if err != nil && mode == cgroupsRequired {
		return fmt.Errorf("cgroups: required, but asserver cannot make control groups: %w", err)
	}
	if err != nil {
		p.unlimited = "asserver cannot make control groups: " + err.Error()
		p.logger.Warn("the CPU and memory of instances are not limited, because asserver cannot make control groups", "error", err)
		return nil
	}
	p.groups = groups
	return nil
}

// groupOf returns the control group for a new machine, or nil if nothing of it is limited.
func (p *Provider) groupOf(spec providers.MachineSpec) *cgroup.Group {
	if p.groups == nil || spec.CPUMillis == 0 && spec.MemoryMiB == 0 {
		return nil
	}
	return p.groups.Group(spec.Instance)
}

// joinGroup moves this process into the control group of the instance that it becomes.
func (r *record) joinGroup() error {
	if r.Cgroup == nil {
		return nil
	}
	return r.Cgroup.Join(cgroup.Limits{CPUMillis: r.Spec.CPUMillis, MemoryMiB: r.Spec.MemoryMiB})
}

// memoryKills returns the processes of the instance that the kernel killed for memory, marked by their serial numbers.
func (r *record) memoryKills() *providers.MemoryKills {
	if r.Cgroup == nil {
		return nil
	}
	count := r.Cgroup.MemoryKills()
	if count == 0 {
		return nil
	}
	kills := &providers.MemoryKills{LimitMiB: r.Spec.MemoryMiB}
	for n := max(1, count+1-providers.MaxKillMarks); n <= count; n++ {
		kills.Marks = append(kills.Marks, n)
	}
	if r.Cgroup.StayedBelowLimit() {
		kills.LimitMiB = 0
	}
	return kills
}

// outOfMemory says that the kernel killed the instance's process, or one that it started, for its use of memory.
func outOfMemory(kills *providers.MemoryKills) string {
	switch {
	case kills == nil:
		return ""
	case kills.LimitMiB == 0:
		return phrase.OutOfMemory + phrase.HostRanOut
	}
	return fmt.Sprintf(phrase.OutOfMemory+": its limit is %d MiB", kills.LimitMiB)
}

// sweepGroups removes the control groups of instances that are gone. A group stays while a process that was released is
// in it.
func (p *Provider) sweepGroups() error {
	if p.groups == nil {
		return nil
	}
	names, err := p.groups.Names()
	if err != nil {
		return err
	}
	instances, err := p.instances()
	if err != nil {
		return err
	}
	for _, name := range names {
		if _, found := slices.BinarySearch(instances, name); !found {
			_ = p.groups.Group(name).Remove()
		}
	}
	return nil
}

// checkAllowed returns an error if the settings do not allow the file. An empty list allows every file. A path with ".."
// is never allowed: behind a symbolic link, it leads elsewhere than it seems.
func checkAllowed(patterns []string, file string) error {
	if len(patterns) == 0 || file == filepath.Clean(file) && slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, err := filepath.Match(pattern, file)
		return err == nil && matches
	}) {
		return nil
	}
	return errors.New(file + " is not one of the allowed-commands of the provider")
}
