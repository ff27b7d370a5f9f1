package month

import "slices"

// renameSharer renames one of two writers of a volume, and renames it back. Both must keep their host names.
func renameSharer(m *month, _ []*volume) {
	nodenames := func() (names [2]string) {
		for i, s := range m.project.services {
			names[i] = m.data.writers[m.project.group(s)].nodename
		}
		return names
	}
	before := nodenames()
	renamed := &m.project.services[m.random.IntN(2)]
	m.project.removesOrphans = true
	for _, name := range []string{pick(m, "agent", "worker"), renamed.name} {
		renamed.name = name
		m.mustStart()
		if after := nodenames(); after != before || after[0] == after[1] {
			m.broken(backsUp, "the sharers had the host names %q, and have %q after the rename of step %d", before, after, m.step)
		}
	}
}

func onlyKept(_ *month, s *service) {
	s.volume = ""
	s.image.volume = dataPath
}

// undoRename hands a kept volume to a renamed service by its name, and undoes that. The volume and the host name stay.
func undoRename(m *month, volumes []*volume) {
	db := m.project.db()
	nodename := func() string { return m.data.writers[m.project.group(*db)].nodename }
	before := nodename()
	renamed := *db
	renamed.name = "store"
	renamed.volume = volumes[0].name
	m.project.removesOrphans = true
	for _, next := range []service{renamed, *db} {
		*db = next
		hasItsVolume := slices.Equal(m.mustStart(), volumes)
		if !hasItsVolume || nodename() != before {
			m.broken(keepsData, "%s lacks volume %s or the host name %q in step %d", db.name, volumes[0].name, before, m.step)
		}
	}
}

// shortenKeep gives an empty successor a policy that would remove backups of the deleted volume, if they were its own.
func shortenKeep(m *month, volumes []*volume) {
	m.backUp(volumes...)
	m.removeWithVolumes(volumes)
	m.project.db().keep = "{daily: 1}"
	if m.applyOnce(m.project).says("would lose") {
		m.broken(backsUp, "the apply of step %d announces the loss of an earlier volume's backups", m.step)
	}
	m.checkPushesOutNothing()
}

// checkPushesOutNothing takes the first backup of a volume that has replaced another.
func (m *month) checkPushesOutNothing() {
	if volumes, isSaved := m.startAndBackUp(); isSaved {
		m.checkListed(volumes[0])
	}
}

// copyOntoDeleted fills a deleted volume from the backup of another, before its service has started again.
func copyOntoDeleted(m *month, volumes []*volume) {
	other := plainService("other")
	other.volume = "source"
	m.project.services = append(m.project.services, other)
	m.mustStart()
	sources := m.savedVolumesOf(m.project.group(other))
	if !m.backUp(sources...) {
		return
	}
	m.removeWithVolumes(volumes)
	db := m.project.db()
	db.keep = "{daily: 1}"
	db.replicas = 0
	m.mustStart()
	if !m.mustRestore(m.onVolumes("restore", sources[0].name, "--to", m.project.namespace()+"/"+volumes[0].name, "--wait")) {
		return
	}
	db.replicas = 1
	m.prepare(m.project)
	m.applyFor(uninterrupted, m.project)
	for _, c := range containersOf(m.project.group(*db), m.containers()) {
		m.checkRestored(&volume{name: volumes[0].name}, m.newestBackup(sources[0]), c.host)
	}
	m.checkPushesOutNothing()
}
