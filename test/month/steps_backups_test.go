package month

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"time"
)

// backupWait bounds the wait for a backup or a restore, each of which starts several containers.
const backupWait = 3 * time.Minute

// backupSteps are all possible if canBackUp. Many begin with an edit that gives the project what they are about.
func backupSteps() []step {
	return []step{
		{"volume backup", 2, backUpVolume},
		{"a backup of empty volumes", 2, backUpNothing},
		{"the leader is killed during a backup", 2, interruptBackup},
		{"volume try", 2, tryBackup},
		{"volume restore", 3, restoreVolume},
		{"an interrupted restore", 2, interruptRestore},
		{"a restore of several volumes", 2, restoreSeveral},
		{"a backup, and a renamed service", 2, renameAfterBackup},
		{"a backup of a volume with a sharer", 2, shareVolume},
		{"a dump, and another image or other commands", 2, changeAfterDump},
		{"a dump, and a mistyped restore", 1, mistypeRestore},
		{"a full host", 2, fillHost},
		{"a host dies, and its volumes are restored", 2, restoreHost},
		{"a host dies with an unsaved volume", 1, loseUnsavedVolume},
		{"a deleted project is restored", 2, restoreProject},
		{"an edit during a backup's stop", 2, editDuringStop},
		{"edits of hostname", 1, aside(drawNodename, editNodename)},
		{"an empty start after a deletion, and restore --at", 1, aside(nested, goBackAfter(deleteData))},
		{"an empty start with the method none, and restore --at", 1, aside(plain, goBackAfter(pruneUnsavedData))},
		{"an empty start while backups are off, and restore --at", 1, aside(drawVolume, goBackAfter(loseWithoutBackups))},
		{"a removed kept volume, and a copy", 1, aside(nested, withoutKept(fillCopy))},
		{"a removed kept volume, and a new cluster", 1, aside(nested, withoutKept(keepHosts))},
		{"a new cluster with the old volumes", 1, aside(drawVolume, keepHosts)},
		{"a new cluster without the volumes", 1, aside(drawVolume, loseEverything)},
		{"services that start together, and a new cluster", 1, aside(nested, loseEverything, "cron")},
		{"a renamed sharer", 1, aside(nested, renameSharer, "cron")},
		{"an undone rename with a kept volume", 1, aside(onlyKept, undoRename)},
		{"a short keep after a deletion", 1, aside(drawVolume, shortenKeep)},
		{"a copy onto a deleted volume", 1, aside(plain, copyOntoDeleted)},
		{"a backup while a task writes", 1, aside(plain, backUpBesideTask)},
		{"a namespace goes to another team", 1, aside(plain, reuseNamespace)},
		{"a namespace is deleted twice", 1, aside(plain, reclaimNamespace)},
		{"a restored state has a deleted namespace", 1, aside(plain, undeleteNamespace)},
		{"backups of a queue under a stream of tasks", 3, backUpQueue},
	}
}

func (m *month) canBackUp() bool { return m.hasBackups && len(m.savedVolumes()) > 0 }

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

// savedVolumesOf returns those of savedVolumes that a service has, in the order of allPaths.
func (m *month) savedVolumesOf(g groupID) []*volume {
	saved := m.savedVolumes()
	return slices.DeleteFunc(m.data.volumesOf(g), func(v *volume) bool { return !slices.Contains(saved, v) })
}

// onVolumes runs a verb of "asctl volume" in the project's namespace.
func (m *month) onVolumes(args ...string) result {
	flags := []string{"-n", m.project.namespace(), "--yes", "--timeout", backupWait.String()}
	return m.asctl(slices.Concat([]string{"volume"}, args, flags)...)
}

// succeeds reports whether a command has. Without an accident, it may be refused, and must not fail.
func (m *month) succeeds(what string, r result) bool {
	if r.failed() && !r.isRefused() {
		m.broken(backsUp, "%s fails in step %d, though nothing disturbs it", what, m.step)
	}
	return !r.failed()
}

// backUp saves the volumes, and reports whether there are any, and each has a new backup. Then it writes markers that
// no backup has.
func (m *month) backUp(volumes ...*volume) bool {
	isSaved := m.backUpUnmarked(volumes)
	m.check()
	return isSaved && len(volumes) > 0
}

func (m *month) backUpUnmarked(volumes []*volume) bool {
	before := m.steadyContainers()
	var saved []*volume // one backup may include others
	for _, v := range volumes {
		if slices.Contains(saved, v) || !m.succeeds("a backup", m.onVolumes("backup", v.name)) {
			continue
		}
		saved = append(saved, m.learnBackups()...)
		if !slices.Contains(saved, v) {
			m.broken(backsUp, "the backup of %s in step %d has succeeded, and is not listed", v.name, m.step)
		}
	}
	m.checkUndisturbed(before, slices.Concat(volumes, saved))
	return !slices.ContainsFunc(volumes, func(v *volume) bool { return !slices.Contains(saved, v) })
}

func backUpVolume(m *month) bool {
	m.backUp(pick(m, m.savedVolumes()...))
	return true
}

// backUpNothing takes the markers away for a backup, as if the services had all their data in memory.
func backUpNothing(m *month) bool {
	volumes := m.savedVolumes()
	markers := map[*volume][]string{}
	m.remark("the services delete their files")
	for _, v := range volumes {
		m.must(os.Remove(v.host.markerFile(v.name)))
		markers[v] = v.markers
		v.markers = nil
	}
	m.backUpUnmarked([]*volume{pick(m, volumes...)})
	m.remark("the services write their files again")
	for _, v := range volumes {
		v.markers = markers[v]
		m.must(v.write())
	}
	m.check()
	return true
}

func tryBackup(m *month) bool {
	if v := pick(m, m.savedVolumes()...); m.backUp(v) {
		m.checkTrial(v, true)
	}
	return true
}

func interruptBackup(m *month) bool {
	before := m.steadyContainers()
	v := pick(m, m.savedVolumes()...)
	r := m.onVolumes("backup", v.name, "--detach", "-o", "name")
	if m.succeeds("a backup", r) {
		m.pauseUpTo(6 * time.Second)
		m.restartLeader()
		m.awaitEnd("job", r)
		m.learnBackups()
	}
	m.checkUndisturbed(before, m.savedWith(v, before))
	m.check()
	return true
}

// editDuringStop applies an edit when a backup has stopped the service. The backup may fail, but it has to end.
func editDuringStop(m *month) bool {
	g := m.drawWriter(func(s *service) { s.dumpFormat = "" })
	volumes := m.savedVolumesOf(g)
	own := containersOf(g, m.steadyContainers())
	if len(volumes) == 0 || len(own) == 0 {
		return true
	}
	c := pick[change](m, newTag, changeReplicas, toggleScaling)
	edited := m.project.with(g, func(p *project, s *service) { c(m, p, s) })
	m.prepare(edited)
	r := m.onVolumes("backup", volumes[0].name, "--detach", "-o", "name")
	if !m.succeeds("a backup", r) {
		return true
	}
	m.awaitStop(own[0])
	m.applyFor(uninterrupted, edited)
	m.awaitEnd("job", r)
	m.learnBackups()
	m.deploy(edited)
	return true
}

// awaitStop gives up after a while, since a volume with several writers needs no stop.
func (m *month) awaitStop(c container) {
	for end := time.Now().Add(3 * briefWait); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if _, serves := m.inspect(c.host, c.id); !serves {
			m.remark("%s has stopped", c.groupID)
			return
		}
	}
}

// savedWith returns the volumes that the backup of one may include.
func (m *month) savedWith(v *volume, running []container) (volumes []*volume) {
	for _, c := range running {
		if c.mounts(v) {
			volumes = append(volumes, m.data.volumesOf(c.groupID)...)
		}
	}
	return volumes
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
		m.broken(backsUp, "%s does not end", name)
	}
	return state.Status
}
