package month

import (
	"slices"
	"strings"

	"github.com/moby/moby/client"
)

// beginMigration adds a task that may mount a volume, and returns while it runs. It does so until finish is called.
func (m *month) beginMigration(volume string) (run *pipeline, finish func()) {
	task := plainService("migrate")
	task.isTask = true
	task.waitsFor = m.project.db().name
	task.volume = volume
	m.project.services = append(m.project.services, task)
	finish = m.receiver.holdTasks()
	run = m.checkOut(m.project)
	m.runUntil(run, 0)
	if !within(overlapWait, func() bool { return m.lastRun(m.project.group(task)) == m.project.identity(task) }) {
		m.broken(isReady, "the new task of step %d does not start", m.step)
	}
	return run, finish
}

// runningTasks returns the ids of their containers.
func (w *world) runningTasks() (ids []string) {
	for _, h := range w.hosts {
		list, err := h.Client.ContainerList(w.Context(), client.ContainerListOptions{})
		w.must(err)
		for _, item := range list.Items {
			if strings.Contains(item.Command, " sh migrate ") {
				ids = append(ids, item.ID)
			}
		}
	}
	return ids
}

func dropTask(_ *month, p *project, _ *service) {
	p.services = p.servers()
	p.removesOrphans = true
}

// duringMigration applies a change while the task of an earlier apply runs. The task and its database must go on.
func duringMigration(next change) history {
	return func(m *month, _ []*volume) {
		earlier, finish := m.beginMigration("")
		tasks := m.runningTasks()
		databases := containersOf(m.project.group(*m.project.db()), m.containers())
		hasStopped := func(c container) bool {
			_, serves := m.inspect(c.host, c.id)
			return !serves
		}
		isCut := func() bool {
			return len(tasks) == 0 || !slices.Contains(m.runningTasks(), tasks[0]) || slices.ContainsFunc(databases, hasStopped)
		}
		m.project = m.edited(next)
		later := m.checkOut(m.project)
		m.launch(later)
		if within(3*briefWait, isCut) {
			m.broken(keepsData, "the later apply of step %d stops a running migration, or its database", m.step)
		}
		finish()
		m.resultOf(earlier)
		m.checkWinner(later)
	}
}

// backUpBesideTask asks for a backup while a task has the volume. It may fail, but must not pass for a cold copy.
func backUpBesideTask(m *month, volumes []*volume) {
	before := m.newestBackup(volumes[0])
	run, finish := m.beginMigration(m.project.db().volume)
	m.onVolumes("backup", volumes[0].name)
	m.learnBackups()
	if b := m.newestBackup(volumes[0]); !b.is(before) && b.Method == "stop" {
		m.broken(backsUp, "the backup of step %d has the method stop, though a task could write its volume", m.step)
	}
	finish()
	m.checkWinner(run)
	m.backUp(volumes...)
}
