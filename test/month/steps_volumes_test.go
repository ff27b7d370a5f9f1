package month

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
)

func volumeCommands() []step {
	return []step{
		{"volume move", 6, moveVolume},
		{"volume delete", 2, deleteVolume},
		{"release-volume", 2, releaseVolumes},
	}
}

func moveVolume(m *month) bool {
	g := m.drawGroup()
	volumes := m.data.volumesOf(g)
	if len(volumes) == 0 || !m.hasCommand("volume", "move") {
		return false
	}
	v := pick(m, volumes...)
	from := v.host
	to := m.hosts[(slices.Index(m.hosts, from)+pick(m, 1, 2))%len(m.hosts)]
	args := []string{"volume", "move", v.name, "--host", to.name, "-n", g.namespace, "--yes"}
	m.moved = g
	if !m.isNested && m.oneIn(3) {
		m.asctl(args...)
		if m.oneIn(3) {
			m.asctl("volume", "cancel-move", v.name, "-n", g.namespace, "--yes")
		}
		m.meanwhile(accidents())
		m.apply(m.project)
		return true
	}
	r := m.asctl(m.waiting(args...)...)
	m.check()
	if !r.failed() && m.oneIn(2) {
		m.deleteCopy(g.namespace, v, from)
	}
	return true
}

func (m *month) isMoving() bool {
	if m.moved == (groupID{}) {
		return false
	}
	r := m.query("activity", "list", m.moved.service, "-n", m.moved.namespace, "--status", "IN_PROGRESS")
	if r.says("MOVE_VOLUME") {
		return true
	}
	m.moved = groupID{}
	return false
}

// deleteCopy deletes what a move has left on a host. No marker may go with it.
func (m *month) deleteCopy(namespace string, v *volume, h *host) {
	m.asctl("volume", "delete", v.name, "--host", h.name, "-n", namespace, "--yes")
	m.check()
}

// deleteVolume tries any volume. AS has to refuse one that is in use.
func deleteVolume(m *month) bool {
	if len(m.data.volumes) == 0 || !m.hasCommand("volume", "delete") {
		return false
	}
	name := pick(m, slices.Sorted(maps.Keys(m.data.volumes))...)
	if r := m.asctl("volume", "delete", name, "-n", m.project.namespace(), "--yes"); !r.failed() {
		m.data.forget(name)
	}
	m.check()
	return true
}

func releaseVolumes(m *month) bool {
	g := m.drawGroup()
	shared := m.groups()[g].SharedVolumes
	if r := m.asctl("group", "release-volume", g.service, "-n", g.namespace, "--yes"); !r.failed() {
		m.data.release(g, shared)
	}
	m.check()
	return true
}

// knowsDisposablePaths reports whether the asctl under test has the key. That of an earlier release may not.
func (w *world) knowsDisposablePaths() bool {
	const text = "{name: probe, services: {db: {image: app, x-as: {disposablePaths: [/data]}}}}"
	file := filepath.Join(w.home, firstFile)
	w.must(os.WriteFile(file, []byte(text), 0o600))
	return !w.query("convert", "-f", file).failed()
}
