package month

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// prepareLoss reports whether AS accepts the files, and each volume has a backup that needs no flag. It keeps to earlier
// backups where it can, since those have seen edits.
func (m *month) prepareLoss(volumes []*volume) bool {
	m.enter(m.project)
	if m.query(m.project.command("apply", "--dry-run")...).failed() {
		return false
	}
	due := slices.DeleteFunc(slices.Clone(volumes), func(v *volume) bool {
		b := m.newestBackup(v)
		return b.of == v && b.Method != "dump"
	})
	return len(due) == 0 || m.backUp(due...)
}

// backUpHost reports whether each volume that the project's containers have on a host has a backup.
func (m *month) backUpHost(h *host) bool {
	volumes := slices.DeleteFunc(m.savedVolumes(), func(v *volume) bool { return v.host != h })
	for _, listed := range m.followedVolumes() {
		isIdle := !slices.ContainsFunc(volumes, func(v *volume) bool { return v.name == listed.ID })
		if listed.Host == h.name && isIdle { // that of a task, or of a stopped service
			m.onVolumes("backup", listed.ID)
			m.learnBackups()
		}
	}
	return m.prepareLoss(volumes)
}

func (m *month) fence(h *host) {
	m.cutPower(h)
	m.asctl("host", "lost", h.fullName(), "--fenced", "--yes")
}

func restoreHost(m *month) bool {
	m.loseAndRestore(pick(m, m.savedVolumes()...).host)
	return true
}

func (m *month) loseAndRestore(h *host) {
	if !m.backUpHost(h) {
		return
	}
	m.fence(h)
	m.applyWithoutRestore()
	if m.oneIn(3) {
		m.mustRestore(m.onVolumes("restore", "--all", "--wait"))
		m.followRestores(h)
		m.apply(m.project)
	} else {
		m.applyWithRestore(func() { m.followRestores(h) })
	}
	m.restorePower(h)
	m.apply(m.project)
}

// applyWithoutRestore follows the loss of a volume that has a backup.
func (m *month) applyWithoutRestore() {
	if r := m.applyOnce(m.project); !r.failed() || !r.says("--restore") {
		m.broken(keepsData, "the apply of step %d does not stop, and name --restore", m.step)
	}
}

func (m *month) mustRestore(r result) bool {
	if r.failed() {
		m.broken(backsUp, "the missing volumes have listed backups, and are not restored in step %d", m.step)
	}
	return !r.failed()
}

// offeredCluster finds the cluster with the newest backup in the refusal of a restore.
var offeredCluster = regexp.MustCompile(`--from-cluster: (\S+) \(from`)

// applyWithRestore calls checkVolumes before any marker is written.
func (m *month) applyWithRestore(checkVolumes func()) {
	m.prepare(m.project)
	runs := len(m.receiver.received("/tasks"))
	command := m.project.command("apply", "--restore", "--wait", "--timeout", backupWait.String())
	if m.oneIn(2) {
		limit := time.Duration(1000+m.random.IntN(6000)) * time.Millisecond
		m.remark("Ctrl-C after %s", limit)
		m.asctlFor(limit, command...)
	}
	r := m.asctl(command...)
	if last := offeredCluster.FindStringSubmatch(r.output); last != nil {
		r = m.asctl(append(command, "--from-cluster", last[1])...)
	}
	checkVolumes()
	if m.mustRestore(r) {
		m.checkTasksRanAfter(runs)
		m.checkApplied(m.project)
	}
}

// followRestores checks each volume of the dead host that AS now lists on another against its newest backup.
func (m *month) followRestores(dead *host) {
	for _, listed := range m.followedVolumes() {
		v := m.data.volumes[listed.ID]
		if v == nil || v.host != dead || v.isReleased || listed.Host == dead.name {
			continue
		}
		to := slices.IndexFunc(m.hosts, func(h *host) bool { return h.name == listed.Host })
		if b := m.newestBackup(v); b.ID != "" {
			m.checkRestored(v, b, m.hosts[to])
		}
	}
}

// loseUnsavedVolume gives a service a second volume after its backup. The advice about it must lead somewhere.
func loseUnsavedVolume(m *month) bool {
	g := m.drawWriter(func(s *service) { s.image.volume = "" })
	volumes := m.savedVolumesOf(g)
	if len(volumes) == 0 || !m.backUpHost(volumes[0].host) {
		return true
	}
	h := volumes[0].host
	m.editService(g, func(_ *project, s *service) {
		if m.data.volumes[g.namespace+"_uploads"] == nil {
			s.shares = true
		} else {
			nestVolume(s)
		}
	})
	m.fence(h)
	first := m.onVolumes("restore", "--all", "-o", "name")
	for _, name := range fullName.FindAllString(first.output, -1) {
		m.awaitEnd("activity", result{output: name})
	}
	m.followRestores(h)
	explain := []string{"explain", "group", g.service, "-n", g.namespace}
	const advice = "volume restore --all"
	within(briefWait, func() bool { return !m.query(explain...).says(advice) })
	if m.asctl(explain...).says(advice) {
		m.broken(backsUp, "explain advises the restore that the user has just run in step %d", m.step)
	}
	m.restorePower(h)
	if volumes[0].host != h {
		m.onVolumes("move", volumes[0].name, "--host", h.name, "--wait")
	}
	m.apply(m.project)
	return true
}

// restoreProject deletes the project and its volumes by mistake. With the method none, unshared ones come back empty.
func restoreProject(m *month) bool {
	volumes := m.savedVolumes()
	if !m.prepareLoss(volumes) {
		return true
	}
	saved := m.backupsByPlace(volumes)
	m.removeWithVolumes(volumes)
	m.project.savesNothing = m.oneIn(5)
	m.applyWithRestore(func() { m.checkPlaces(saved) })
	if m.project.savesNothing {
		m.project.savesNothing = false
		m.apply(m.project)
	}
	return true
}

// backupsByPlace returns the newest backups of the volumes, by where the services have them.
func (m *month) backupsByPlace(volumes []*volume) map[place]backup {
	saved := map[place]backup{}
	for _, c := range m.containers() {
		for at, name := range c.volumes {
			if v := m.data.volumes[name]; slices.Contains(volumes, v) && c.requestAt(at, group{}).isPromised() {
				saved[place{c.groupID, at}] = m.newestBackup(v)
			}
		}
	}
	return saved
}

func (m *month) removeWithVolumes(volumes []*volume) {
	m.remove(m.project)
	m.deleteVolumes(volumes)
}

func (m *month) deleteVolumes(volumes []*volume) {
	for _, v := range volumes {
		if r := m.onVolumes("delete", v.name); !r.failed() {
			m.data.forget(v.name)
		}
	}
}

// checkPlaces checks the restore of deleted volumes by where the services have them, since a kept one may get a new name.
func (m *month) checkPlaces(saved map[place]backup) {
	groups := m.settle()
	for _, c := range m.containers() {
		for at, name := range c.volumes {
			b, isSaved := saved[place{c.groupID, at}]
			if isDeleted := m.data.volumes[b.Volume] == nil; !isSaved || !isDeleted {
				continue
			}
			if m.project.savesNothing && !c.sharesPath(at, groups[c.groupID]) {
				b = backup{}
			}
			m.checkRestored(&volume{name: name}, b, c.host)
			m.renameBackups(b.Volume, name)
		}
	}
}

// sharesPath reports whether the path is that of a shared volume, or lies in one.
func (c container) sharesPath(path string, g group) bool {
	for at, name := range c.volumes {
		if slices.Contains(g.SharedVolumes, name) && strings.HasPrefix(path+"/", at+"/") {
			return true
		}
	}
	return false
}
