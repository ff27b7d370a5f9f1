package month

import (
	"regexp"
	"slices"

	"github.com/moby/moby/client"
)

// change edits a project, or the service s of it, which is no task.
type change func(m *month, p *project, s *service)

func edits() []step {
	return []step{
		{"a new tag", 3, edit(newTag)},
		{"a new tag for all services", 1, edit(newRelease)},
		{"the files from before the last edit", 3, edit(func(m *month, p *project, _ *service) { *p = m.older })},
		{"an earlier tag", 2, edit(earlierTag)},
		{"another value of a variable", 2, edit(func(_ *month, _ *project, s *service) { s.color++ })},
		{"a broken version", 3, edit(breakVersion)},
		{"an image with another VOLUME", 3, edit(changeImageVolume)},
		{"an image that gains or loses EXPOSE", 1, edit(toggleExpose)},
		{"other replicas", 6, edit(changeReplicas)},
		{"scaling by x-as", 2, edit(toggleScaling)},
		{"start-first or stop-first", 2, edit(func(_ *month, _ *project, s *service) { s.startsFirst = !s.startsFirst })},
		{"a renamed project", 1, edit(renameProject)},
		{"a new service or task", 2, edit(addService)},
		{"a renamed service", 2, edit(renameService)},
		{"a removed service", 1, edit(removeService)},
		{"a new or renamed volume", 3, edit(nameVolume)},
		{"a removed volume", 2, edit(func(_ *month, _ *project, s *service) { s.volume = "" })},
		{"a shared volume more or less", 2, edit(func(_ *month, _ *project, s *service) { s.shares = !s.shares })},
		{"a new or renamed host name", 2, edit(nameHost)},
		{"a path of a host name", 2, edit(namePrefix)},
		{"a removed host name", 1, edit(func(_ *month, _ *project, s *service) { s.hostname = "" })},
		{"a disposable path more or less", 2, edit(toggleDisposable)},
	}
}

// edit returns a step that changes the files and applies them.
func edit(c change) func(*month) bool {
	return func(m *month) bool {
		edited := m.edited(c)
		if slices.Equal(edited.services, m.project.services) && edited.suffix == m.project.suffix {
			return false
		}
		m.deploy(edited)
		return true
	}
}

func (m *month) edited(c change) project {
	p := m.project.clone()
	chosen := slices.Index(p.services, pick(m, p.servers()...))
	c(m, &p, &p.services[chosen])
	p.followLenders()
	return p
}

// disposalAdvice matches the service and the path in a refusal that advises disposablePaths.
var disposalAdvice = regexp.MustCompile(`(?s)asctl: .*?service (\w+).*?disposablePaths: \[([\w/]+)\]`)

func (p project) withDisposable(name, path string) project {
	p = p.clone()
	for i, s := range p.services {
		if s.name == name {
			p.services[i].disposable = path
		}
	}
	return p
}

// deploy applies edited files. The user undoes an edit that fails.
func (m *month) deploy(edited project) {
	r := m.apply(edited)
	if advice := disposalAdvice.FindStringSubmatch(r.output); r.failed() && advice != nil && m.oneIn(2) {
		edited = edited.withDisposable(advice[1], advice[2])
		r = m.apply(edited)
	}
	if r.failed() || slices.ContainsFunc(edited.services, service.isBroken) {
		m.remark("the edit is undone")
		m.apply(m.project)
		return
	}
	m.older = m.project
	m.project = edited
}

func newTag(m *month, _ *project, s *service) { s.image.tag = m.fresh("") }

func newRelease(m *month, p *project, _ *service) { p.setTags(m.fresh("")) }

func earlierTag(_ *month, p *project, _ *service) { p.setTags("1") }

func (p project) setTags(tag string) {
	for i := range p.services {
		p.services[i].image.tag = tag
	}
}

func breakVersion(m *month, p *project, _ *service) {
	s := &p.services[m.random.IntN(len(p.services))]
	if m.oneIn(3) {
		s.isMistyped = true
		return
	}
	s.image.tag = pick(m, brokenTag, brokenTag, missingTag)
}

func changeImageVolume(m *month, _ *project, s *service) {
	s.image.volume = pick(m, "", dataPath, dataPath, nestedPath)
}

func toggleExpose(_ *month, _ *project, s *service) { s.image.exposes = !s.image.exposes }

func changeReplicas(m *month, _ *project, s *service) {
	s.maxSize = 0
	if s.replicas == 1 {
		s.replicas = pick(m, 0, 3)
		return
	}
	s.replicas = pick(m, 0, 1, 1, 1, 3)
}

func toggleScaling(_ *month, _ *project, s *service) {
	if s.maxSize > 0 {
		s.maxSize = 0
		return
	}
	s.maxSize = s.replicas + 1
}

// renameProject changes the name in the file. A flag keeps the project in its namespace.
func renameProject(m *month, p *project, _ *service) {
	p.suffix = m.fresh("-v")
	p.renameFlag = pick(m, "-n", "-p")
	p.alias = p.namespace()
}

func addService(m *month, p *project, _ *service) {
	switch {
	case len(p.services) >= maxServices:
	case m.oneIn(3):
		p.services = append(p.services, m.drawTask(m.fresh("task")))
	default:
		added := m.drawService(*p, m.fresh("app"))
		m.maybeInherit(added.volume)
		p.services = append(p.services, added)
	}
}

func renameService(m *month, p *project, s *service) { p.rename(s, m.fresh("app")) }

func (p project) rename(s *service, name string) {
	for i, other := range p.services {
		if other.lender == s.name {
			p.services[i].lender = name
		}
	}
	s.name = name
}

func removeService(_ *month, p *project, s *service) {
	if len(p.servers()) > 2 {
		i := slices.Index(p.services, *s)
		p.services = slices.Delete(p.services, i, i+1)
	}
}

func nameVolume(m *month, _ *project, s *service) {
	s.volume = m.fresh("data")
	m.maybeInherit(s.volume)
}

// maybeInherit may put a volume with data on a host, as Docker Compose leaves one.
func (m *month) maybeInherit(key string) {
	h := pick(m, m.hosts...)
	if key == "" || !m.oneIn(3) {
		return
	}
	name := m.project.namespace() + "_" + key
	_, err := h.Client.VolumeCreate(m.Context(), client.VolumeCreateOptions{Name: name})
	if err != nil && h.isSilent() {
		return // its engine does not run
	}
	m.must(err)
	m.remark("Docker Compose has left %s on %s", name, h.name)
	m.mark(h, name).isForeign = true
}

func nameHost(m *month, _ *project, s *service) { s.hostname = m.fresh("www") + ".example.com" }

func toggleDisposable(m *month, _ *project, s *service) {
	switch {
	case s.disposable != "":
		s.disposable = ""
	case m.knowsDisposablePaths():
		s.disposable = s.image.volume
	}
}
