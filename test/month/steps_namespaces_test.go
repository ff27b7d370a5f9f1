package month

import "slices"

func (m *month) deleteNamespace(volumes []*volume) {
	m.removeWithVolumes(volumes)
	m.mustRun("namespace", "delete", m.project.namespace(), "--yes")
}

// asMember runs commands with rights in the project's namespace alone.
func (m *month) asMember(commands func()) {
	name := m.project.namespace()
	var created struct{ Token string }
	m.read(&created, "token", "create", "--description", name, "--grant", "admin@"+name)
	m.remark("a member of %s logs in", name)
	m.login = created.Token
	commands()
	m.login = ""
}

// reuseNamespace deletes a project with all that it has. The next team with that namespace must not get its backups,
// also after a takeover or a restore of the state.
func reuseNamespace(m *month, volumes []*volume) {
	m.deleteNamespace(volumes)
	switch m.random.IntN(4) {
	case 0:
	case 1:
		m.restoreState(m.saveState())
	default:
		m.takeOver(m.saveState())
	}
	m.mustRun("namespace", "create", m.project.namespace())
	m.mustStart()
	m.asMember(func() {
		isListed := len(m.listBackups()) > 0
		isRestored := !m.onVolumes("restore", volumes[0].name, "--wait").failed()
		if isListed || isRestored {
			m.broken(backsUp, "a new team gets the backups of the deleted namespace %s", m.project.namespace())
		}
	})
}

// reclaimNamespace restores a deleted project after another has had its namespace.
func reclaimNamespace(m *month, volumes []*volume) {
	saved := m.backupsByPlace(volumes)
	first := m.project.clone()
	m.deleteNamespace(volumes)
	m.project.db().volume = m.fresh("data")
	others, _ := m.startAndBackUp()
	m.deleteNamespace(others)
	m.project = first
	m.applyWithRestore(func() { m.checkPlaces(saved) })
	m.checkMembersList(volumes[0])
}

// undeleteNamespace returns to a state from before the deletion of a namespace and its volumes.
func undeleteNamespace(m *month, volumes []*volume) {
	saved := m.backupsByPlace(volumes)
	file := m.saveState()
	m.deleteNamespace(volumes)
	if m.oneIn(3) {
		m.takeOver(file)
	} else {
		m.restoreState(file)
	}
	m.checkMembersList(volumes[0])
	m.applyWithRestore(func() { m.checkPlaces(saved) })
}

func (m *month) checkMembersList(v *volume) {
	m.asMember(func() {
		if !slices.ContainsFunc(m.listBackups(), m.newestBackup(v).is) {
			m.broken(backsUp, "namespace %s is back, and its members lack the backup of %s", m.project.namespace(), v.name)
		}
	})
}
