package month

import (
	"maps"
	"slices"
)

// steadyContainers returns those that nothing is about to replace.
func (m *month) steadyContainers() []container {
	groups := m.settle()
	return slices.DeleteFunc(m.containers(), func(c container) bool { return groups[c.groupID].isBusy() })
}

// checkRunAgain checks that no service stays stopped.
func (m *month) checkRunAgain(before []container) {
	for _, c := range before {
		if !within(patientWait, func() bool { return len(containersOf(c.groupID, m.containers())) > 0 }) {
			m.asctl("explain", "group", c.service, "-n", c.namespace)
			m.broken(backsUp, "%s stays stopped after the backup or restore of step %d", c.groupID, m.step)
		}
	}
}

// checkUndisturbed checks that the same containers run after a backup of the volumes. So they have their hosts, their
// host names and their other files. Only one with a volume whose method is stop may have restarted.
func (m *month) checkUndisturbed(before []container, saved []*volume) {
	m.checkRunAgain(before)
	running := m.containers()
	listed := m.followedVolumes()
	for _, c := range before {
		needsStop := func(v *volume) bool {
			return c.mounts(v) && slices.Contains(listed, listedVolume{v.name, v.host.name, "stop"})
		}
		switch i := slices.IndexFunc(running, func(now container) bool { return now.id == c.id }); {
		case i >= 0 && running[i].started == c.started:
		case !slices.ContainsFunc(saved, needsStop):
			m.broken(backsUp, "%s is stopped in step %d, and has no volume that needs it", c.groupID, m.step)
		case i < 0:
			m.broken(backsUp, "%s has lost its container to the backup of step %d", c.groupID, m.step)
		}
	}
}

// checkNodename checks that an exclusive group has the same host name while it has the same volumes. After a restore of
// the state, it may have further containers that belong to no instance.
func (m *month) checkNodename(c container, g group, running []container) {
	if g.Exclusive && len(containersOf(c.groupID, running)) > 1 {
		return
	}
	last, isKnown := m.data.writers[c.groupID]
	delete(m.data.writers, c.groupID)
	if !g.Exclusive {
		return
	}
	m.data.writers[c.groupID] = c
	volumes := m.data.volumesOf(c.groupID)
	keepsVolumes := isKnown && len(volumes) > 0 && maps.Equal(last.volumes, c.volumes)
	isReleased := slices.ContainsFunc(volumes, func(v *volume) bool { return v.isReleased })
	isEdited := c.env["NODENAME"] != last.env["NODENAME"]
	if keepsVolumes && !isEdited && !isReleased && c.nodename != last.nodename {
		m.remark("%s was called %s, and is called %s", c.groupID, last.nodename, c.nodename)
		m.broken(backsUp, "%s has another host name than that with which it has written its data", c.groupID)
	}
}

// checkListed checks that the name of a volume finds all its backups. None expires during a run.
func (m *month) checkListed(v *volume) {
	listed := m.listBackups(v.name)
	for _, b := range m.backupsOf(v) {
		if !slices.ContainsFunc(listed, b.is) {
			m.broken(backsUp, "the backups of %s lack %.8s, which %s has saved", v.name, b.ID, b.Group)
		}
	}
}

// checkMissing checks that an apply advises a restore only if a volume is gone.
func (m *month) checkMissing(applied result) {
	isDeleted := func(b backup) bool { return b.of != nil && m.data.volumes[b.Volume] == nil }
	if applied.says("add --restore") && !m.hasSilentHost() && !slices.ContainsFunc(m.backups, isDeleted) {
		m.broken(backsUp, "the apply of step %d advises --restore, though the hosts have each volume", m.step)
	}
}

// checkRestored checks that a host has exactly the markers of a backup, and makes them those of the volume. The later
// ones must still be on some disk.
func (m *month) checkRestored(v *volume, b backup, h *host) {
	found := readMarkers(h.markerFile(v.name))
	if !slices.Equal(found, b.markers) {
		m.broken(backsUp, "%s is restored on %s with %v, and its backup had %v", v.name, h.name, found, b.markers)
	}
	m.data.forgetWriters(v)
	m.data.writers[b.writer.groupID] = b.writer
	*v = volume{name: v.name, host: h, markers: found}
}

// checkTrial tries the newest backup of a volume. The exit code, the list and doctor must tell whether it restores.
func (m *month) checkTrial(v *volume, restores bool) {
	if !m.hasCommand("volume", "try") {
		return
	}
	before := m.steadyContainers()
	r := m.onVolumes("try", v.name)
	if r.failed() == restores {
		m.broken(backsUp, "the trial of %s in step %d exits with %d", v.name, m.step, r.code)
	}
	listed := m.listBackups(v.name)
	want := map[bool]string{true: "ok", false: "failed"}[restores]
	if len(listed) == 0 || listed[len(listed)-1].Tried != want {
		m.onVolumes("backups", v.name)
		m.broken(backsUp, "the newest backup of %s is not listed as %s in step %d", v.name, want, m.step)
	}
	if m.hasFailedTrial(v) == restores {
		m.asctl("doctor", "-n", m.project.namespace())
		m.broken(backsUp, "doctor contradicts the trial of %s in step %d", v.name, m.step)
	}
	m.checkUndisturbed(before, nil)
	m.check()
}

func (m *month) hasFailedTrial(v *volume) bool {
	type finding struct{ Kind, Problem string }
	var report struct{ Findings []finding }
	m.read(&report, "doctor", "-n", m.project.namespace())
	return slices.ContainsFunc(report.Findings, func(f finding) bool {
		return f.Kind == "BACKUP_DOES_NOT_RESTORE" && mentions(f.Problem, v.name)
	})
}
