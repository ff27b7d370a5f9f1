package cgroup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Group has the directories of a control group: one in version 2, which has all controllers, and one for each controller
// in version 1.
type Group struct {
	CPU     string `json:"cpu"`
	Account string `json:"account"`
	Memory  string `json:"memory"`
}

// Limits are what the processes of a group may use together. 0 means no limit.
type Limits struct {
	CPUMillis int32 // thousandths of a core
	MemoryMiB int32
}

const (
	// period is the time in which a group may use its share of the CPUs, the default of Linux.
	period = 100 * time.Millisecond
	// leastQuota is the smallest share that Linux accepts: a hundredth of a core.
	leastQuota = time.Millisecond
)

func (g *Group) unified() bool { return g.CPU == g.Memory }

func (g *Group) directories() []string {
	list := []string{g.CPU, g.Account, g.Memory}
	slices.Sort(list)
	return slices.Compact(list)
}

func (g *Group) make() error {
	for _, directory := range g.directories() {
		if err := ignore(os.Mkdir(directory, 0o755), fs.ErrExist); err != nil {
			return fmt.Errorf("control groups: %w", err)
		}
	}
	return nil
}

// Join makes the group and moves this process into it, with all its threads. Processes that it starts stay in the group.
func (g *Group) Join(l Limits) error {
	if err := g.make(); err != nil {
		return err
	}
	if err := g.limit(l); err != nil {
		return err
	}
	for _, directory := range g.directories() {
		if err := write(directory, "cgroup.procs", "0"); err != nil {
			return err
		}
	}
	return nil
}

// weigh sets how much CPU time the group gets beside its siblings when all want more than there is: as much as it states,
// as in Kubernetes. Without that, all instances together would weigh no more than one process beside them.
func (g *Group) weigh(millis int64) error {
	const standard = 1024 // shares of one core, and of a process or group that states nothing
	shares := max(2, millis*standard/1000)
	if !g.unified() {
		return write(g.CPU, "cpu.shares", strconv.FormatInt(shares, 10))
	}
	return write(g.CPU, "cpu.weight", strconv.FormatInt(min(10_000, max(1, shares*100/standard)), 10))
}

func (g *Group) limit(l Limits) error {
	quota := strconv.FormatInt(max(int64(l.CPUMillis)*period.Microseconds()/1000, leastQuota.Microseconds()), 10)
	bytes := strconv.FormatInt(int64(l.MemoryMiB)<<20, 10)
	var errs []error
	if l.CPUMillis > 0 {
		errs = append(errs, g.weigh(int64(l.CPUMillis)))
	}
	if g.unified() {
		if l.CPUMillis > 0 {
			errs = append(errs, write(g.CPU, "cpu.max", quota+" "+strconv.FormatInt(period.Microseconds(), 10)))
		}
		if l.MemoryMiB > 0 {
			errs = append(errs, write(g.Memory, "memory.max", bytes),
				ignore(write(g.Memory, "memory.swap.max", "0"), fs.ErrNotExist)) // missing without swap
		}
		return errors.Join(errs...)
	}
	if l.CPUMillis > 0 {
		errs = append(errs, write(g.CPU, "cpu.cfs_period_us", strconv.FormatInt(period.Microseconds(), 10)),
			write(g.CPU, "cpu.cfs_quota_us", quota))
	}
	if l.MemoryMiB > 0 {
		errs = append(errs, write(g.Memory, "memory.limit_in_bytes", bytes),
			ignore(write(g.Memory, "memory.memsw.limit_in_bytes", bytes), fs.ErrNotExist))
	}
	return errors.Join(errs...)
}

// Usage is what the processes of a group use together.
type Usage struct {
	CPU    time.Duration // since the group exists
	Memory uint64        // bytes, without files that the kernel can drop
	// Anonymous is the part of Memory that is anonymous or shared. The kernel's caches of names and inodes are the rest.
	Anonymous uint64
}

// Usage returns the usage of the group.
func (g *Group) Usage() (Usage, error) {
	stat, statErr := g.memoryStat()
	if g.unified() {
		cpu, err := field(g.CPU, "cpu.stat", "usage_usec")
		memory, err1 := read(g.Memory, "memory.current")
		return usage(cpu, time.Microsecond, memory, stat, errors.Join(err, err1, statErr))
	}
	cpu, err := read(g.Account, "cpuacct.usage")
	memory, err1 := read(g.Memory, "memory.usage_in_bytes")
	return usage(cpu, time.Nanosecond, memory, stat, errors.Join(err, err1, statErr))
}

// memoryStat returns the sizes of the kernel's lists of pages.
func (g *Group) memoryStat() (map[string]uint64, error) {
	content, err := read(g.Memory, "memory.stat")
	if err != nil {
		return nil, err
	}
	stat := map[string]uint64{}
	for line := range strings.Lines(content) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !strings.Contains(name, "active_") && !strings.HasSuffix(name, "unevictable") {
			continue
		}
		stat[name], err = strconv.ParseUint(value, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("control groups: %w", err)
		}
	}
	return stat, nil
}

// Anonymous returns the bytes of anonymous and shared memory, given the entries of memory.stat in either version of
// cgroups. The kernel keeps shared memory in its lists of anonymous pages, and locked memory in a third one.
func Anonymous(stat map[string]uint64) uint64 {
	return sumOf(stat, "active_anon", "inactive_anon", "unevictable")
}

// sumOf adds entries of memory.stat. In version 1, only those that begin with total_ include the groups below.
func sumOf(stat map[string]uint64, names ...string) (sum uint64) {
	for _, name := range names {
		sum += max(stat[name], stat["total_"+name])
	}
	return sum
}

func usage(cpu string, unit time.Duration, memory string, stat map[string]uint64, err error) (Usage, error) {
	if err != nil {
		return Usage{}, err
	}
	used, err := strconv.ParseInt(cpu, 10, 64)
	bytes, err1 := strconv.ParseUint(memory, 10, 64)
	if err := errors.Join(err, err1); err != nil {
		return Usage{}, fmt.Errorf("control groups: %w", err)
	}
	// A file that was read twice is active, and can be dropped all the same.
	files := sumOf(stat, "active_file", "inactive_file")
	return Usage{CPU: time.Duration(used) * unit, Memory: bytes - min(bytes, files), Anonymous: Anonymous(stat)}, nil
}

// Processes returns the ids of the processes in the group that this process can see. The kernel writes 0 for others.
func (g *Group) Processes() ([]int, error) {
	content, err := read(g.CPU, "cgroup.procs")
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var pids []int
	for _, text := range strings.Fields(content) {
		if pid, err := strconv.Atoi(text); err == nil && pid > 0 {
			pids = append(pids, pid)
		}
	}
	return pids, err
}

// Remove removes the group. It fails while a process is in it.
func (g *Group) Remove() error {
	var errs []error
	for _, directory := range g.directories() {
		if err := ignore(os.Remove(directory), fs.ErrNotExist); err != nil {
			errs = append(errs, fmt.Errorf("control groups: %w", err))
		}
	}
	return errors.Join(errs...)
}

func read(directory, file string) (string, error) {
	content, err := os.ReadFile(filepath.Join(directory, file))
	if err != nil {
		return "", fmt.Errorf("control groups: %w", err)
	}
	return strings.TrimSpace(string(content)), nil
}

// field returns a value of a file that has lines of a name and a value.
func field(directory, file, name string) (string, error) {
	content, err := read(directory, file)
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(content) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strings.TrimSpace(value), nil
		}
	}
	return "", fmt.Errorf("control groups: %s has no %s", filepath.Join(directory, file), name)
}
