package month

import (
	"os"
	"path/filepath"
)

func commands() []step {
	return []step{
		{"delete -f, and apply", 3, deleteProject},
		{"a rollback", 3, rollBack},
		{"refresh --all", 2, refresh},
		{"size 0 and back", 3, scaleToZero},
		{"a protected instance", 2, protect},
		{"a drain", 6, drain},
		{"a restore of the state", 3, restore},
	}
}

// onGroup runs a verb of "asctl group", and checks the promises.
func (m *month) onGroup(verb string, g groupID, flags ...string) result {
	args := append([]string{"group", verb, g.service, "-n", g.namespace}, flags...)
	r := m.asctl(m.waiting(args...)...)
	m.data.readWarnings(r.output)
	m.check()
	return r
}

func deleteProject(m *month) bool {
	m.remove(m.project)
	m.meanwhile(edits(), volumeCommands(), accidents())
	m.apply(m.project)
	return true
}

func rollBack(m *month) bool {
	g := m.drawGroup()
	if m.groups()[g].Refresh.State == "" {
		return false
	}
	m.onGroup("rollback", g)
	m.apply(m.project)
	return true
}

func refresh(m *month) bool {
	m.onGroup("refresh", m.drawGroup(), "--all")
	return true
}

func scaleToZero(m *month) bool {
	m.onGroup("update", m.drawGroup(), "--min", "0", "--desired", "0")
	m.meanwhile(commands(), volumeCommands(), accidents())
	m.apply(m.project)
	return true
}

func protect(m *month) bool {
	g := m.drawGroup()
	own := containersOf(g, m.containers())
	if len(own) == 0 {
		return false
	}
	instance := g.service + "/" + own[0].instance
	m.asctl("instance", "protect", instance, "-n", g.namespace)
	m.meanwhile(edits())
	m.asctl("instance", "unprotect", instance, "-n", g.namespace)
	m.apply(m.project)
	return true
}

func drain(m *month) bool {
	h := m.drawHost()
	args := []string{"host", "drain", h.fullName(), "--yes", "--wait", "--timeout", briefWait.String()}
	isForced := m.oneIn(4)
	if isForced {
		args = append(args, "--force")
	}
	r := m.asctl(args...)
	if isForced {
		m.data.releaseKept(r.output)
	}
	m.check()
	if r.failed() {
		m.meanwhile(volumeCommands())
	} else {
		m.meanwhile(edits())
	}
	m.asctl("host", "uncordon", h.fullName())
	m.check()
	return true
}

// restore returns to a state from before another step, in this cluster or after all nodes have lost their data.
func restore(m *month) bool {
	if m.isNested {
		return false
	}
	file := m.saveState()
	m.meanwhile(edits(), commands(), volumeCommands())
	if m.oneIn(3) {
		m.takeOver(file)
	} else {
		m.restoreState(file)
	}
	clear(m.routes)
	clear(m.data.writers)
	for _, u := range m.data.places {
		u.isWarned = true // the user has asked for the earlier versions
	}
	m.check()
	m.followDoctor()
	m.apply(m.project)
	for _, u := range m.data.places {
		u.isWarned = false
	}
	return true
}

func (m *month) saveState() (file string) {
	file = filepath.Join("..", m.fresh("state")+".snapshot")
	m.mustRun("snapshot", "save", file)
	return file
}

func (m *month) restoreState(file string, flags ...string) {
	m.mustRun(append([]string{"snapshot", "restore", file, "--yes"}, flags...)...)
	m.mustRun("cluster", "confirm-restore", "--adopt", "--yes")
}

func (m *month) takeOver(file string) {
	m.wipeNodes()
	m.restoreState(file, "--take-over")
}

func (m *month) wipeNodes() {
	m.remark("all nodes lose their data, and start again")
	for _, n := range m.cluster.Nodes {
		n.Kill()
		m.must(os.RemoveAll(n.Data))
	}
	m.startNodes()
}
