package process

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A worker that may finish its task must get SIGTERM once, and alone. Its children do the task. The launchers above it
// would end the instance, as a script without exec does, or signal the whole process group, as timeout does.

var (
	wrappers = []string{"timeout", "tini", "dumb-init"}
	shells   = []string{"sh", "ash", "dash", "bash", "ksh", "zsh"}
)

// workersOf returns the processes that get an instance's signal: those right below its launchers that handle SIGTERM,
// or else its command.
func (p *Provider) workersOf(root identity) (ids []identity, err error) {
	all, err := p.scans.read()
	n := slices.IndexFunc(all, func(s procStat) bool { return s.pid == root.PID })
	if IsStarter(argumentsOf(root.PID)) { // a supervisor
		n = slices.IndexFunc(all, func(s procStat) bool { return s.parent == root.PID })
	}
	if n < 0 || !p.alive(root) {
		return []identity{root}, err
	}
	workers := workersFrom(all[n], all)
	if len(workers) == 0 {
		workers = []procStat{all[n]}
	}
	for _, worker := range workers {
		ids = append(ids, identity{PID: worker.pid, Ticks: worker.start, BootID: root.BootID})
	}
	return ids, nil
}

func workersFrom(top procStat, all []procStat) (workers []procStat) {
	switch {
	case isLauncher(top):
		for _, child := range all {
			if child.parent == top.pid && !child.dead() {
				workers = append(workers, workersFrom(child, all)...)
			}
		}
	case top.handlesTerm:
		workers = append(workers, top)
	}
	return workers
}

// isLauncher reports whether the process only waits for its children. A script with a trap is a worker itself.
func isLauncher(s procStat) bool {
	program := filepath.Base(argumentsOf(s.pid)[0])
	isPlainScript := slices.Contains(shells, program) && !s.handlesTerm
	return isPlainScript || slices.Contains(wrappers, program)
}

func argumentsOf(pid int) []string {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // it may have ended
	return strings.Split(string(line), "\x00")
}
