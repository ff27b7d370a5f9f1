package month

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// step is something that a user does, or that happens to a cluster. It ends with a check, and with all hosts in use.
type step struct {
	name   string
	weight int
	// take reports false, and does nothing, if the project or the asctl under test does not allow the step.
	take func(*month) bool
}

// nextSteps returns those to draw from. A service does not keep "replicas: 0" for long, since it shows nothing then.
func (m *month) nextSteps() []step {
	stopped := slices.IndexFunc(m.project.services, func(s service) bool { return s.replicas == 0 })
	if stopped >= 0 && m.oneIn(3) {
		start := func(_ *month, p *project, _ *service) { p.services[stopped].replicas = 1 }
		return []step{{"one replica again", 1, edit(start)}}
	}
	// With a source of its own, this draw leaves the other steps the same for programs without backups or builds.
	lots := rand.New(rand.NewPCG(uint64(m.step), m.seed))
	lot := lots.IntN(100)
	isBackup := lot < *backupPercent
	if isBackup && m.canBackUp() {
		return backupSteps()
	}
	isBuild := lot >= 100-*buildPercent
	if isBuild && m.drawsBuilds {
		return buildSteps()
	}
	isRelease := lots.IntN(100) < *releasePercent
	if isRelease {
		return releaseSteps()
	}
	return slices.Concat(edits(), slips(), commands(), volumeCommands(), accidents())
}

// namedSteps returns the first step about backups or releases for each part of a name in a list with commas.
func namedSteps(t *testing.T, list string) (named []step) {
	steps := slices.Concat(backupSteps(), releaseSteps())
	for part := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		i := slices.IndexFunc(steps, func(s step) bool { return strings.Contains(s.name, part) })
		if i < 0 {
			t.Fatalf("no step about backups or releases has %q in its name", part)
		}
		named = append(named, steps[i])
	}
	return named
}

func (m *month) takeStep(steps []step) {
	var lots []step
	for _, s := range steps {
		lots = append(lots, slices.Repeat([]step{s}, s.weight)...)
	}
	for { // ends, since most steps are always possible
		s := pick(m, lots...)
		if m.isNested {
			s.name = "meanwhile, " + s.name
		}
		m.heading(s.name)
		if s.take(m) || len(steps) == 1 {
			return
		}
	}
}

// meanwhile may take one of the steps in the middle of another.
func (m *month) meanwhile(steps ...[]step) {
	if m.isNested || m.oneIn(3) {
		return
	}
	m.isNested = true
	m.takeStep(slices.Concat(steps...))
	m.isNested = false
}

func (m *month) drawGroup() groupID { return m.project.group(pick(m, m.project.servers()...)) }

// drawHost returns the host of a service, so that a seed hits the same service wherever AS has put it.
func (m *month) drawHost() *host {
	fallback := pick(m, m.hosts...)
	if own := containersOf(m.drawGroup(), m.containers()); len(own) > 0 {
		return own[0].host
	}
	return fallback
}
