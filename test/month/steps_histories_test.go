package month

import (
	"path/filepath"
	"slices"
	"time"

	"github.com/moby/moby/client"
)

// history is what happens to a project of one service, whose volumes have a backup. The named volume comes first.
type history func(m *month, volumes []*volume)

// aside returns a step with a project of its own, in a new namespace. So the other steps need not know of backups that
// expire, or that another cluster or namespace has taken. The sharers are further services like the first.
func aside(shape func(*month, *service), happen history, sharers ...string) func(*month) bool {
	return func(m *month) bool {
		if !m.hasBackups {
			return false
		}
		m.setAside = m.project
		backups := m.backups
		m.backups = nil
		db := service{name: "db", image: image{tag: "1"}, replicas: 1, volume: "data"}
		shape(m, &db)
		m.project = m.newProject(db)
		for _, name := range sharers {
			db.name = name
			m.project.services = append(m.project.services, db)
		}
		if volumes, isSaved := m.startAndBackUp(); isSaved {
			happen(m, volumes)
		}
		m.remove(m.project)
		m.project = m.setAside
		m.backups = backups
		m.apply(m.project)
		return true
	}
}

func plain(*month, *service) {}

func nested(_ *month, s *service) { nestVolume(s) }

func drawVolume(m *month, s *service) { s.image.volume = pick(m, "", nestedPath) }

func drawNodename(m *month, s *service) { s.nodename = pick(m, "", "first", "first") }

// db returns the first service of a history. It can be edited.
func (p project) db() *service { return &p.services[0] }

// mustStart applies the project of a history, which nothing may hold back, and returns its volumes.
func (m *month) mustStart() []*volume {
	if m.apply(m.project).failed() {
		m.broken(backsUp, "project %s does not start in step %d", m.project.namespace(), m.step)
	}
	return m.savedVolumesOf(m.project.group(*m.project.db()))
}

func (m *month) startAndBackUp() (volumes []*volume, isSaved bool) {
	volumes = m.mustStart()
	return volumes, m.backUp(volumes...)
}

// editNodename sets hostname, and removes it. The service keeps that name, or returns to a generated one.
func editNodename(m *month, _ []*volume) {
	db := m.project.db()
	current := func() string { return m.data.writers[m.project.group(*db)].nodename }
	allowed := []string{"second"}
	if db.nodename == "" {
		allowed = append(allowed, current())
	}
	db.nodename = "second"
	m.mustStart()
	if current() != db.nodename {
		m.broken(isReady, "the files of step %d have the hostname %s, and the service has %q", m.step, db.nodename, current())
	}
	db.nodename = ""
	m.mustStart()
	if !slices.Contains(allowed, current()) {
		m.broken(backsUp, "without hostname, the service of step %d is called %q, and not one of %v", m.step, current(), allowed)
	}
}

// goBackAfter lets the volumes start empty, saves them, and restores the backup from before the loss.
func goBackAfter(lose history) history {
	return func(m *month, volumes []*volume) {
		var earlier []backup
		for _, v := range volumes {
			earlier = append(earlier, m.newestBackup(v))
		}
		lose(m, volumes)
		m.project.db().keep = "{daily: 1}" // it would remove an earlier backup of the same data
		volumes, isSaved := m.startAndBackUp()
		if !isSaved {
			return
		}
		if m.mustRestore(m.onVolumes("restore", volumes[0].name, "--at", earlier[0].Time.Format(time.RFC3339), "--wait")) {
			for i, v := range volumes {
				m.checkRestored(v, earlier[i], v.host)
			}
		}
		m.checkListed(volumes[0])
		m.mustStart()
	}
}

func deleteData(m *month, volumes []*volume) { m.removeWithVolumes(volumes) }

// pruneData removes the volumes behind the back of AS.
func pruneData(m *month, volumes []*volume) {
	m.remove(m.project)
	for _, v := range volumes {
		m.print("%s$ docker volume rm %s", v.host.name, v.name)
		_, err := v.host.Client.VolumeRemove(m.Context(), v.name, client.VolumeRemoveOptions{})
		m.must(err)
		m.data.forget(v.name)
	}
}

// pruneUnsavedData sets the method none, with which the service does not wait for its volumes.
func pruneUnsavedData(m *month, volumes []*volume) {
	pruneData(m, volumes)
	m.project.savesNothing = true
	m.mustStart()
	m.project.savesNothing = false
}

// loseWithoutBackups lets the volumes start empty while the cluster knows nothing of their backups.
func loseWithoutBackups(m *month, volumes []*volume) {
	m.withoutBackups(func() {
		lose := pick(m, pruneData, deleteData)
		lose(m, volumes)
		m.mustStart()
	})
}

// withoutKept deletes the kept volume, and saves the one around it. What happens then must not bring its files back.
func withoutKept(happen history) history {
	return func(m *month, volumes []*volume) {
		kept := volumes[1]
		m.removeWithVolumes([]*volume{kept})
		m.project.db().image.volume = ""
		if volumes, isSaved := m.startAndBackUp(); isSaved {
			happen(m, volumes)
		}
		for _, h := range m.hosts {
			files, err := filepath.Glob(h.markerFile("*"))
			m.must(err)
			if slices.ContainsFunc(files, func(file string) bool { return slices.Contains(readMarkers(file), kept.markers[0]) }) {
				m.broken(backsUp, "%s was deleted before the newest backup, and its files are back on %s", kept.name, h.name)
			}
		}
	}
}

// fillCopy restores the named volume to a copy of the project, which has a kept volume in it.
func fillCopy(m *month, volumes []*volume) {
	original := m.project
	m.project = original.clone()
	m.project.renameFlag = "-p"
	m.project.alias = m.fresh("staging")
	nestVolume(m.project.db())
	targets := m.mustStart()
	staging := m.project
	m.project = original
	if len(targets) > 0 {
		to := targets[0]
		if m.mustRestore(m.onVolumes("restore", volumes[0].name, "--to", staging.alias+"/"+to.name, "--wait")) {
			m.checkRestored(to, m.newestBackup(volumes[0]), to.host)
		}
	}
	m.remove(staging)
}

// onNewCluster ends the cluster, and gives its hosts and its repository to a new one. Afterwards, the old one returns.
func (m *month) onNewCluster(happen func()) {
	m.remove(m.setAside)
	file := m.saveState()
	m.wipeNodes()
	for _, h := range m.hosts {
		m.awaitResponse(h)
	}
	m.mustRun("cluster", "test-backups")
	happen()
	m.remove(m.project)
	m.takeOver(file)
}

// keepHosts leaves the volumes to a new cluster. Nothing is missing there, so --restore must change nothing.
func keepHosts(m *month, _ []*volume) {
	m.remove(m.project)
	m.onNewCluster(func() {
		m.startAndBackUp()
		m.project.restores = true
		m.mustStart()
	})
}

// loseEverything leaves only the backups to a new cluster, where the user forgets --restore twice.
func loseEverything(m *month, volumes []*volume) {
	saved := m.backupsByPlace(volumes)
	m.removeWithVolumes(volumes)
	m.onNewCluster(func() {
		m.applyWithoutRestore()
		m.applyWithoutRestore()
		m.applyWithRestore(func() { m.checkPlaces(saved) })
	})
}
