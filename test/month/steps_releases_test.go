package month

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/moby/moby/client"
)

// releaseSteps are the applies on which a team's CI depends.
func releaseSteps() []step {
	return []step{
		{"overlapping applies", 4, overlap(nextRelease, supersede)},
		{"two equal applies", 2, overlap(sameRelease, accompany)},
		{"overlapping first applies", 1, overlapFirst},
		{"a killed apply, and the next", 2, overlap(nextRelease, killEarlier)},
		{"a release whose migration fails", 2, failRelease(isNewPrefix, addBrokenTask)},
		{"a release whose new service fails", 1, failRelease(isNewPrefix, breakLastService)},
		{"a release that fails anywhere", 1, failRelease(isNewPrefix, breakVersion)},
		{"a release that moves a host name, and fails", 2, failRelease(isTaken, breakAnything)},
		{"a forgotten file with keep", 1, aside(keepBySecondFile, forgetKeep)},
		{"a restore to before the migrations", 1, aside(drawVolume, restoreOldSchema)},
		{"an emptied volume after the migrations", 1, aside(drawVolume, dropSchema)},
		{"--remove-orphans during a migration", 1, aside(plain, duringMigration(dropTask))},
		{"a database's deploy during a migration", 1, aside(plain, duringMigration(newTag))},
		{"a deploy during a job in the container", 1, aside(plain, deployDuringJob)},
		{"a slow health path under traffic", 1, aside(plain, slowDownCheck)},
		{"--remove-orphans during a protected task", 1, aside(plain, removeProtected)},
		{"a value of .env in x-as", 1, aside(plain, useHook)},
		{"post_start and pre_stop", 1, aside(plain, useHookKeys)},
		{"several services of one build", 1, repeatBuild},
		{"a tag gains a VOLUME, and refresh --all", 1, moveTag},
		{"an apply right after docker stop or restart", 1, applyAfterStop},
	}
}

func plainService(name string) service {
	return service{name: name, image: image{tag: "1"}, replicas: 1}
}

// newProject returns one with a namespace of its own.
func (m *month) newProject(services ...service) project {
	name := m.fresh("team")
	return project{name: name, dir: name, backupCron: m.project.backupCron, services: services}
}

// applyAfterStop stops a container by hand. An apply that follows at once may only succeed when its successor runs.
func applyAfterStop(m *month) bool {
	s := pick(m, m.project.servers()...)
	g := m.project.group(s)
	own := containersOf(g, m.containers())
	if len(own) == 0 {
		return false
	}
	m.prepare(m.project)
	m.applyAfterRestart(own[0])
	if own = containersOf(g, m.containers()); len(own) == 0 {
		return true
	}
	m.remark("a container of %s is stopped by hand", g)
	_, err := own[0].host.Client.ContainerStop(m.Context(), own[0].id, client.ContainerStopOptions{})
	m.must(err)
	applied := m.applyFor(uninterrupted, m.project)
	if !applied.failed() && len(containersOf(g, m.containers())) < s.replicas {
		m.broken(isReady, "apply has succeeded in step %d, but a container of %s is stopped", m.step, g)
	}
	m.apply(m.project)
	return true
}

// applyAfterRestart restarts a container by hand, which then takes 20 s to open its port.
func (m *month) applyAfterRestart(c container) {
	m.remark("a container of %s is restarted by hand, and starts slowly", c.groupID)
	m.must(c.host.Command("nsenter", "-t", fmt.Sprint(c.pid), "-m", "/sh", "-c", ": >/slow").Run())
	_, err := c.host.Client.ContainerRestart(m.Context(), c.id, client.ContainerRestartOptions{})
	m.must(err)
	if applied := m.applyFor(uninterrupted, m.project); !applied.failed() {
		m.checkReady(m.project)
	}
}

// failRelease returns a step whose release gives served paths to a new service, and has a fault.
func failRelease(fits func(p project, path string) bool, fault change) func(*month) bool {
	return func(m *month) bool {
		served := m.servedPaths(m.project)
		paths := slices.DeleteFunc(slices.Clone(served), func(path string) bool { return !fits(m.project, path) })
		if len(paths) == 0 {
			return false
		}
		added := plainService(m.fresh("app"))
		added.hostname = pick(m, paths...)
		m.applyOnce(m.edited(func(m *month, p *project, s *service) {
			if i := slices.IndexFunc(p.services, func(s service) bool { return s.hostname == added.hostname }); i >= 0 {
				p.services[i].hostname = ""
			}
			p.services = append(p.services, added)
			newRelease(m, p, s)
			fault(m, p, s)
		}))
		m.remark("the release is reverted")
		m.applyOnce(m.project)
		m.checkStillServed(served, "the apply of the old files")
		m.apply(m.project)
		return true
	}
}

func isTaken(p project, path string) bool { return p.serverOf(path).hostname == path }

func isNewPrefix(p project, path string) bool { return !isTaken(p, path) }

func breakAnything(m *month, p *project, s *service) {
	pick[change](m, addBrokenTask, breakLastService, breakVersion)(m, p, s)
}

func addBrokenTask(m *month, p *project, s *service) {
	task := plainService(m.fresh("task"))
	task.isTask = true
	p.services = append(p.services, task)
	breakLastService(m, p, s)
}

func breakLastService(_ *month, p *project, _ *service) {
	p.services[len(p.services)-1].image.tag = brokenTag
}

func keepBySecondFile(_ *month, s *service) {
	s.keep = "{daily: 1}"
	s.secondKeep = "{hours: 48, monthly: 24}"
}

var backupsWarning = regexp.MustCompile(`warning: .*backup`)

// forgetKeep applies a policy that would remove backups: first by a slip, and then by an edit.
func forgetKeep(m *month, volumes []*volume) {
	m.backUp(volumes...)
	m.backUp(volumes...)
	wrong := m.project
	wrong.forgetsFile = true
	if r := m.applyOnce(wrong); !r.isRefused() || !r.says("repeat -f "+secondFile) {
		m.broken(keepsData, "the apply of step %d lacks the file that keeps backups, and is not refused with that advice", m.step)
	}
	m.backUp(volumes...)
	m.mustStart()
	m.checkListed(volumes[0])
	m.project.db().secondKeep = "{weekly: 1}"
	if r := m.applyOnce(m.project); r.failed() || !backupsWarning.MatchString(r.output) {
		m.broken(keepsData, "the edit of step %d keeps fewer backups, and does not go ahead with a warning", m.step)
	}
}

// addMigrations deploys a site with a preDeploy, and may add a task.
func (m *month) addMigrations() {
	web := plainService("web")
	web.hostname = m.project.name + ".example.com"
	web.peer = m.project.db().name
	web.migrates = true
	m.project.services = append(m.project.services, web)
	if m.oneIn(2) {
		task := plainService("migrate")
		task.isTask = true
		m.project.services = append(m.project.services, task)
	}
	m.mustStart()
	if m.lastRun(m.project.group(web)) != m.project.identity(web) {
		m.broken(isReady, "the new preDeploy of step %d has not run", m.step)
	}
}

func restoreOldSchema(m *month, volumes []*volume) {
	m.addMigrations()
	m.restoreNewest(volumes[0])
}

// dropSchema deletes the database with its volumes, and leaves the other services.
func dropSchema(m *month, volumes []*volume) {
	m.addMigrations()
	m.onGroup("delete", m.project.group(*m.project.db()), "--force", "--yes")
	m.deleteVolumes(volumes)
	runs := len(m.receiver.received("/tasks"))
	m.mustStart()
	m.checkTasksRanAfter(runs)
}

// useHook adds strings with a credential, uses them, and removes them. P6 judges the output of each command.
func useHook(m *month, volumes []*volume) {
	m.project.db().hostname = m.project.name + ".example.com"
	for _, hasHook := range []bool{true, false} {
		m.project.db().hasHook = hasHook
		m.enter(m.project)
		m.asctl(m.project.command("diff")...)
		m.mustStart()
		if hasHook && m.backUp(volumes...) {
			m.checkTrial(volumes[0], true)
		}
		m.checkDiagnoses(m.project)
	}
	m.asctlFor(briefWait, "event", "watch", "--after", "0", "-n", m.project.namespace())
}

// repeatBuild applies four services with equal builds, several times.
func repeatBuild(m *month) bool {
	if !m.drawsBuilds {
		return false
	}
	p := m.newProject(service{name: "web", image: image{tag: m.fresh("")}, replicas: 1, origin: built})
	for _, name := range []string{"worker", "mailer", "clock"} {
		p.services = append(p.services, service{name: name, replicas: 1, origin: borrowed, lender: "web", repeatsBuild: true})
	}
	p.followLenders()
	defer m.remove(p)
	if m.apply(p).failed() {
		return true
	}
	m.checkSecondApply(p)
	images := map[string]bool{}
	for _, c := range m.containers() {
		if c.namespace == p.namespace() {
			found, err := c.host.Client.ImageInspect(m.Context(), c.imageID)
			m.must(err)
			images[fmt.Sprint(found.Created, found.RootFS.Layers)] = true // each has the label of its service
		}
	}
	if len(images) != 1 {
		m.broken(appliesOnce, "the services of one build run %d images in step %d", len(images), m.step)
	}
	return true
}

// moveTag gives a site a VOLUME without an edit. An apply warns of that. AS may refuse to run that image, but not lose what it writes.
func moveTag(m *month) bool {
	web := service{name: "web", image: image{tag: m.fresh("")}, replicas: 1, hostname: m.fresh("www") + ".example.com"}
	p := m.newProject(web)
	m.apply(p)
	m.remark("%s gains VOLUME %s", web.image, dataPath)
	for _, h := range m.hosts {
		m.loadImage(h.Host, image{tag: web.image.tag, volume: dataPath, movesTag: true})
	}
	if r := m.applyFor(uninterrupted, p); !r.failed() && !r.says("now names another image") {
		m.broken(isReady, "apply has succeeded in step %d without a warning, but %s has moved", m.step, web.image)
	}
	served := m.servedPaths(p)
	m.onGroup("refresh", p.group(web), "--all")
	m.onGroup("refresh", p.group(web), "--all")
	m.checkStillServed(served, "refresh --all")
	m.apply(p)
	m.remove(p)
	return true
}
