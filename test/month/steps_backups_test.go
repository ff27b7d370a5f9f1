package month

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"
)

// backupWait bounds the wait for a backup or a restore, each of which starts several containers.
const backupWait = 3 * time.Minute

func backupSteps() []step {
	return []step{
		{"volume backup", 1, backUpVolume},
		{"the leader is killed during a backup", 1, interruptBackup},
		{"volume restore", 3, restoreVolume},
		{"an interrupted restore", 2, interruptRestore},
		{"a host dies, and its volumes are restored", 3, restoreHost},
	}
}

// savedVolumes returns the volumes with markers that the project's containers have, in order.
func (m *month) savedVolumes() (volumes []*volume) {
	mounted := map[string]*volume{}
	for _, c := range m.containers() {
		for _, v := range m.data.volumesOf(c.groupID) {
			if c.namespace == m.project.namespace() && v.host == c.host && !v.isReleased {
				mounted[v.name] = v
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(mounted)) {
		volumes = append(volumes, mounted[name])
	}
	return volumes
}

// onVolumes runs a verb of "asctl volume" in the project's namespace.
func (m *month) onVolumes(args ...string) result {
	flags := []string{"-n", m.project.namespace(), "--yes", "--timeout", backupWait.String()}
	return m.asctl(slices.Concat([]string{"volume"}, args, flags)...)
}

// succeeds reports whether a command has. Without an accident, it may be refused, and must not fail.
func (m *month) succeeds(what string, r result) bool {
	if r.failed() && !slices.Contains(refusalCodes, r.code) {
		m.broken(keepsData, "%s fails in step %d, though nothing disturbs it", what, m.step)
	}
	return !r.failed()
}

// backUp saves the volumes, and reports whether each has a new backup. Then it writes markers that no backup has.
func (m *month) backUp(volumes ...*volume) bool {
	before := m.containers()
	var saved []*volume // one backup may include others
	for _, v := range volumes {
		if slices.Contains(saved, v) || !m.succeeds("a backup", m.onVolumes("backup", v.name)) {
			continue
		}
		saved = append(saved, m.learnBackups()...)
		if !slices.Contains(saved, v) {
			m.broken(keepsData, "the backup of %s in step %d has succeeded, and is not listed", v.name, m.step)
		}
	}
	m.checkRunAgain(before)
	return !slices.ContainsFunc(volumes, func(v *volume) bool { return !slices.Contains(saved, v) })
}

// checkRunAgain checks that no service stays stopped.
func (m *month) checkRunAgain(before []container) {
	for _, c := range before {
		if !within(patientWait, func() bool { return len(containersOf(c.groupID, m.containers())) > 0 }) {
			m.asctl("explain", "group", c.service, "-n", c.namespace)
			m.broken(keepsData, "%s stays stopped after the backup or restore of step %d", c.groupID, m.step)
		}
	}
	m.check()
}

func backUpVolume(m *month) bool {
	m.backUp(pick(m, m.savedVolumes()...))
	return true
}

func interruptBackup(m *month) bool {
	before := m.containers()
	r := m.onVolumes("backup", pick(m, m.savedVolumes()...).name, "--detach", "-o", "name")
	if m.succeeds("a backup", r) {
		m.pauseUpTo(6 * time.Second)
		m.restartLeader()
		m.awaitEnd("job", r)
		m.learnBackups()
	}
	m.checkRunAgain(before)
	return true
}

func (m *month) pauseUpTo(limit time.Duration) {
	pause := time.Duration(m.random.Int64N(int64(limit))).Round(time.Millisecond)
	m.remark("%s pass", pause)
	time.Sleep(pause)
}

var fullName = regexp.MustCompile(`(?m)^namespaces/\S+$`)

// awaitEnd waits for the job or the activity whose name a command has printed, and returns an activity's status.
func (m *month) awaitEnd(noun string, r result) string {
	name := fullName.FindString(r.output)
	var state struct{ Status, Message, EndTime string }
	hasEnded := within(backupWait, func() bool {
		m.read(&state, noun, "get", name)
		return state.EndTime != ""
	})
	m.asctl(noun, "get", name)
	m.print("%s", state.Message)
	if !hasEnded {
		m.broken(keepsData, "%s does not end", name)
	}
	return state.Status
}

func restoreVolume(m *month) bool {
	m.restoreWith(func(_ *volume, args []string) (result, bool) {
		r := m.onVolumes(append(args, "--wait")...)
		return r, m.succeeds("a restore", r)
	})
	return true
}

func interruptRestore(m *month) bool {
	m.restoreWith(func(v *volume, args []string) (result, bool) {
		r := m.onVolumes(append(args, "-o", "name")...)
		if !m.succeeds("a restore", r) {
			return r, false
		}
		m.pauseUpTo(4 * time.Second)
		if m.oneIn(3) {
			m.onVolumes("cancel-move", v.name)
		} else {
			m.restartLeader()
		}
		return r, m.awaitEnd("activity", r) == "SUCCESSFUL"
	})
	return true
}

// restoreWith draws a volume, a backup and a host. Unless run reports success, the volume must have its old data.
func (m *month) restoreWith(run func(v *volume, args []string) (result, bool)) {
	v := pick(m, m.savedVolumes()...)
	isEarlier := m.oneIn(2)
	needed := 1
	if isEarlier {
		needed = 2
	}
	for range needed - len(m.backupsOf(v)) {
		if !m.backUp(v) {
			return
		}
	}
	backups := m.backupsOf(v)
	b := backups[len(backups)-1]
	args := []string{"restore", v.name}
	if isEarlier {
		b = pick(m, backups[:len(backups)-1]...)
		args = append(args, "--at", b.Time.Format(time.RFC3339))
	}
	to := m.hosts[(slices.Index(m.hosts, v.host)+pick(m, 0, 0, 1, 2))%len(m.hosts)]
	if to != v.host {
		args = append(args, "--host", to.name)
	}
	before := m.containers()
	r, isRestored := run(v, args)
	if isRestored {
		m.checkRestored(v, b, to)
		m.checkAnnounced(r, to)
	}
	m.checkRunAgain(before)
	runs := len(m.receiver.received("/tasks"))
	if r := m.apply(m.project); isRestored && !r.failed() {
		m.checkTasksRanAfter(runs)
	}
}

// checkAnnounced checks each volume that the output of a restore names, such as one that lies in the requested one.
func (m *month) checkAnnounced(r result, to *host) {
	for _, b := range m.backups {
		line := fmt.Sprintf("volume %s on host %s gets the backup of %s", b.Volume, to.name, b.Time.Format(time.RFC3339))
		if v := m.data.volumes[b.Volume]; v != nil && r.says(line) {
			m.checkRestored(v, b, to)
		}
	}
}

// checkTasksRanAfter checks that each task is among the reports that follow the first ones.
func (m *month) checkTasksRanAfter(runs int) {
	var ran []identity
	for _, report := range m.receiver.received("/tasks")[runs:] {
		i, _ := parseIdentity(report)
		ran = append(ran, i)
	}
	for _, s := range m.project.services {
		if s.isTask && !slices.Contains(ran, m.project.identity(s)) {
			m.broken(isReady, "task %s has not run after the restore of step %d", s.name, m.step)
		}
	}
}

func restoreHost(m *month) bool {
	volumes := m.savedVolumes()
	h := pick(m, volumes...).host
	volumes = slices.DeleteFunc(volumes, func(v *volume) bool { return v.host != h })
	for _, listed := range m.followedVolumes() {
		isIdle := !slices.ContainsFunc(volumes, func(v *volume) bool { return v.name == listed.ID })
		if listed.Host == h.name && isIdle { // that of a task, or of a stopped service
			m.onVolumes("backup", listed.ID)
		}
	}
	if !m.backUp(volumes...) {
		return true
	}
	m.cutPower(h)
	m.asctl("host", "lost", h.fullName(), "--fenced", "--yes")
	if r := m.applyOnce(m.project); !r.failed() || !r.says("--restore") {
		m.broken(keepsData, "the apply of step %d does not stop, and name --restore", m.step)
	}
	if m.oneIn(3) {
		r := m.onVolumes("restore", "--all", "--wait")
		m.succeeds("a restore", r)
		m.followRestores(h)
		m.apply(m.project)
	} else {
		m.applyWithRestore(h)
	}
	m.restorePower(h)
	m.apply(m.project)
	return true
}

func (m *month) applyWithRestore(dead *host) {
	runs := len(m.receiver.received("/tasks"))
	command := m.project.command("apply", "--restore", "--wait", "--timeout", backupWait.String())
	if m.oneIn(2) {
		limit := time.Duration(1000+m.random.IntN(6000)) * time.Millisecond
		m.remark("Ctrl-C after %s", limit)
		m.asctlFor(limit, command...)
	}
	r := m.asctl(command...)
	m.followRestores(dead)
	if m.succeeds("apply --restore", r) {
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
		if backups := m.backupsOf(v); len(backups) > 0 {
			m.checkRestored(v, backups[len(backups)-1], m.hosts[to])
		}
	}
}
