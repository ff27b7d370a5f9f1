package month

import (
	"fmt"
	"slices"
)

// with returns a copy with a change of one service, if the project has it.
func (p project) with(g groupID, c func(p *project, s *service)) project {
	p = p.clone()
	if i := slices.IndexFunc(p.services, func(s service) bool { return s.name == g.service }); i >= 0 {
		c(&p, &p.services[i])
		p.followLenders()
	}
	return p
}

// editService deploys a change of one service, if the project has it and that changes the files.
func (m *month) editService(g groupID, c func(p *project, s *service)) {
	if p := m.project.with(g, c); !slices.Equal(p.services, m.project.services) {
		m.deploy(p)
	}
}

// drawWriter returns a service with one replica, a named volume and what else a step needs. It adds one if the others
// would need new mounts, which AS often refuses.
func (m *month) drawWriter(shape func(s *service)) groupID {
	fit := slices.DeleteFunc(m.project.servers(), func(s service) bool {
		shaped := s
		shape(&shaped)
		keepsMounts := shaped.image == s.image && shaped.shares == s.shares
		isSingle := s.replicas == 1 && s.maxSize == 0 && !s.startsFirst
		return !keepsMounts || !isSingle || s.volume == ""
	})
	if len(fit) > 0 {
		g := m.project.group(pick(m, fit...))
		m.editService(g, func(_ *project, s *service) { shape(s) })
		return g
	}
	added := service{name: m.fresh("app"), image: image{tag: "1"}, replicas: 1, volume: m.fresh("data")}
	added.image.volume = pick(m, "", dataPath, nestedPath)
	shape(&added)
	m.deploy(m.edited(func(m *month, p *project, s *service) {
		if len(p.services) >= maxServices {
			removeService(m, p, s)
		}
		p.services = append(p.services, added)
	}))
	return m.project.group(added)
}

func nestVolume(s *service) { s.image.volume = nestedPath }

// bringBack restores the data of a service in place, or after a loss.
func (m *month) bringBack(g groupID) {
	volumes := m.savedVolumesOf(g)
	for _, v := range volumes {
		m.checkListed(v)
	}
	switch lot := m.random.IntN(4); {
	case len(volumes) == 0:
	case lot == 0:
		m.loseAndRestore(volumes[0].host)
	case lot == 1:
		restoreProject(m)
	default:
		m.restoreNewest(pick(m, volumes...))
	}
}

func restoreSeveral(m *month) bool {
	volumes := m.savedVolumesOf(m.drawWriter(func(s *service) { s.shares = true }))
	if !m.backUp(volumes...) {
		return true
	}
	if m.oneIn(3) {
		m.remark("the user forgets a volume")
		volumes = volumes[1:]
	}
	m.restoreNewest(volumes...)
	return true
}

func renameAfterBackup(m *month) bool {
	g := m.drawWriter(nestVolume)
	if !m.backUp(m.savedVolumesOf(g)...) {
		return true
	}
	renamed := groupID{g.namespace, m.fresh("app")}
	m.editService(g, func(p *project, s *service) { p.rename(s, renamed.service) })
	if m.oneIn(3) {
		m.backUp(m.savedVolumesOf(renamed)...)
	}
	if m.oneIn(2) {
		m.bringBack(renamed)
		return true
	}
	restores := m.oneIn(2) // nothing is missing, so the flag must change nothing
	m.editService(renamed, func(p *project, s *service) {
		p.rename(s, g.service)
		p.restores = restores
	})
	m.project.restores = false
	for _, v := range m.savedVolumesOf(g) {
		m.checkListed(v)
	}
	return true
}

// shareVolume adds a service with the image and the mounts of another. Beyond maxServices, it leaves again.
func shareVolume(m *month) bool {
	g := m.drawWriter(nestVolume)
	sharer := groupID{g.namespace, m.fresh(pick(m, "agent", "worker"))} // it comes first or last in lists
	m.editService(g, func(p *project, s *service) {
		added := service{name: sharer.service, image: s.image, replicas: 1, volume: s.volume, volumesIn: s.volumesIn}
		p.services = append(p.services, added)
	})
	if m.backUp(m.savedVolumesOf(sharer)...) {
		m.bringBack(sharer)
	}
	if len(m.project.services) > maxServices || m.oneIn(2) {
		m.editService(sharer, func(p *project, s *service) { removeService(m, p, s) })
	}
	return true
}

// dump gives a service commands for its backups, and takes one. The volume is nil if none has got a dump.
func (m *month) dump() (groupID, *volume) {
	g := m.drawWriter(func(s *service) { s.dumpFormat = m.fresh("format") })
	volumes := m.savedVolumesOf(g)
	isSaved := m.backUp(volumes...)
	for _, v := range volumes {
		if b := m.newestBackup(v); isSaved && b.Method == "dump" && b.Group == g.service {
			return g, v
		}
	}
	return g, nil
}

func changeAfterDump(m *month) bool {
	g, v := m.dump()
	if v == nil {
		return true
	}
	m.editService(g, func(p *project, s *service) {
		newTag(m, p, s)
		s.dumpFormat = pick(m, s.dumpFormat, "", m.fresh("format"))
	})
	m.restoreNewest(v)
	return true
}

func mistypeRestore(m *month) bool {
	g, v := m.dump()
	if v == nil {
		return true
	}
	m.editService(g, func(_ *project, s *service) { s.failsToLoad = true })
	m.checkTrial(v, false)
	m.restoreNewest(v)
	m.editService(g, func(_ *project, s *service) { s.failsToLoad = false })
	m.older = m.project // no later step returns to the mistake
	m.checkTrial(v, true)
	return true
}

// fillHost stops a service in various ways while another namespace waits for memory on its host.
func fillHost(m *month) bool {
	g := m.drawWriter(func(s *service) {
		s.needsMemory = true
		s.dumpFormat = ""
	})
	volumes := m.savedVolumesOf(g)
	if len(volumes) == 0 || !m.groups()[g].Exclusive {
		return true
	}
	h := volumes[0].host
	worker := service{name: "worker", image: image{tag: "1"}, replicas: 1, maxSize: 2, needsMemory: true, hostLabel: h.name}
	batch := project{name: "batch", dir: "batch", services: []service{worker}}
	m.mustRun("host", "update", h.fullName(), "--label", h.name+"=here")
	m.apply(batch)
	var memory struct{ Capacity, Allocated struct{ MemoryMib int } }
	m.read(&memory, "host", "get", h.fullName())
	free := memory.Capacity.MemoryMib - memory.Allocated.MemoryMib
	m.mustRun("host", "update", h.fullName(), "--reserved-memory-mib", fmt.Sprint(free))
	m.mustRun("group", "set-desired", worker.name, "2", "-n", batch.name)
	isSaved := m.backUp(volumes[0])
	switch {
	case len(containersOf(g, m.containers())) == 0: // that is reported
	case isSaved && m.oneIn(2):
		m.restoreNewest(volumes[0])
	default:
		m.editService(g, func(_ *project, s *service) { s.color++ })
	}
	if len(containersOf(g, m.containers())) == 0 {
		m.broken(backsUp, "%s has lost its place on %s in step %d", g, h.name, m.step)
	}
	m.mustRun("host", "update", h.fullName(), "--reserved-memory-mib", "0")
	m.remove(batch)
	return true
}
