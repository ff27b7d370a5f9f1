package days

import (
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

type role int

const (
	database role = iota
	site          // behind a pool
	workers
)

const (
	// longestWork is below the stopTimeout of workers without a busy check.
	longestWork = 2 * time.Minute
	sleepAfter  = 5 * time.Minute
)

// service is a group, and the program that it runs.
type service struct {
	namespace string
	name      string
	role      role

	minSize        int
	maxSize        int
	limitMiB       int
	reservationMiB int
	cpuMillis      int
	hasBusyCheck   bool
	hasRule        bool
	launchesFirst  bool
	sleeps         bool
	migrates       bool // before each deploy

	idleMiB  int
	release  *release   // in the files
	releases []*release // by number
	backlog  int        // how many workers would be busy
	jobMiB   int        // what its next job uses
	requests uint64
	visitEnd time.Time
}

// release is a version of a service's program.
type release struct {
	number      int
	predecessor *release
	deployTime  time.Time
	busyMiB     int
	leakMiB     int // in each minute
	// peaks has each new maximum among the uses of instances that the provider has reported.
	peaks []sample
}

func (r *release) noteShown(mib int) {
	if mib > r.shownMiB(0) {
		r.peaks = append(r.peaks, sample{time.Now(), mib})
	}
}

// shownMiB returns the highest use that had been reported some time ago.
func (r *release) shownMiB(ago time.Duration) int {
	for _, peak := range slices.Backward(r.peaks) {
		if time.Since(peak.time) >= ago {
			return peak.mib
		}
	}
	return 0
}

func newService(namespace, name string, r role, mib int) *service {
	first := &release{busyMiB: mib}
	return &service{
		namespace: namespace, name: name, role: r, minSize: 1, maxSize: 1, idleMiB: mib, jobMiB: mib,
		release: first, releases: []*release{first},
	}
}

func newDatabase(mib int) *service { return newService("shop", "db", database, mib) }

func newSite(name string, mib int) *service {
	s := newService("shop", name, site, mib)
	s.maxSize = 3
	return s
}

func newWorkers(namespace, name string, mib int) *service {
	s := newService(namespace, name, workers, mib)
	s.idleMiB = 30
	s.maxSize = 8
	s.hasBusyCheck = true
	s.hasRule = true
	return s
}

func (s *service) String() string { return s.namespace + "/" + s.name }

// drawServices sizes the services by the first host.
func (f *fleet) drawServices(r dice) {
	percent := func(choices ...int) int { return f.hosts[0].memoryMiB * pick(r, choices...) / 100 }
	db := newDatabase(percent(35, 50, 68))
	db.reservationMiB = pick(r, 0, 0, 128)
	web := newSite("web", percent(6, 10, 14))
	web.minSize = pick(r, 1, 1, 2)
	web.migrates = r.oneIn(2)
	docs := newSite("docs", percent(5, 12))
	docs.minSize = 0
	docs.sleeps = true
	f.services = []*service{db, web, docs}
	for _, name := range [][2]string{{"shop", "worker"}, {"staging", "worker"}, {"shop", "mailer"}}[:pick(r, 2, 2, 3)] {
		s := newWorkers(name[0], name[1], percent(8, 14, 20, 24))
		s.minSize = pick(r, 0, 0, 1, 1, 2)
		s.hasBusyCheck = !r.oneIn(4)
		s.launchesFirst = r.oneIn(5)
		f.services = append(f.services, s)
	}
	for _, s := range f.services[1:] {
		s.cpuMillis = pick(r, 0, 0, 0, 500, 1000)
		switch r.IntN(6) {
		case 0, 1:
			s.limitMiB = s.release.busyMiB * 3 / 2
		case 2:
			s.reservationMiB = s.release.busyMiB * pick(r, 70, 130) / 100
		}
	}
}

func (s *service) render() string {
	const document = "---\n{kind: %s, metadata: {name: %s}, spec: {%s}}\n"
	configuration := fmt.Sprintf(`provider: cloud, cpuMillis: %d, memoryMib: %d, stopTimeout: 3m, env: {SERVICE: %s, RELEASE: "%d"}`,
		s.cpuMillis, s.limitMiB, s, s.release.number)
	group := fmt.Sprintf("configuration: %s, minSize: %d, maxSize: %d, memoryReservationMib: %d",
		s.name, s.minSize, s.maxSize, s.reservationMiB)
	rollout := "onChange: REFRESH, checkpointDelay: 30s, bakeTime: 30s"
	if s.migrates {
		rollout += ", preDeploy: {command: [migrate]}"
	}
	group += fmt.Sprintf(", rollout: {%s}", rollout)
	switch s.role {
	case database:
		configuration += ", hostSelector: {data: 'yes'}"
		group += ", exclusive: true"
	case site:
		configuration += ", ports: [8080]"
		group += fmt.Sprintf(", balancers: [{provider: edge, pool: %s}]", s.name)
	case workers:
		group += ", defaultCooldown: 30s, defaultWarmup: 10s"
	}
	if s.sleeps {
		group += fmt.Sprintf(", scaleToZero: {idleTime: %s}", sleepAfter)
	}
	if s.hasBusyCheck {
		group += ", busyCheck: {command: [is-busy]}"
	}
	if s.launchesFirst {
		group += ", maintenance: {minHealthyPercent: 100, maxHealthyPercent: 150}"
	}
	text := fmt.Sprintf(document, "Configuration", s.name, configuration) + fmt.Sprintf(document, "Group", s.name, group)
	if s.hasRule {
		rule := fmt.Sprintf("load: {metric: {source: %s}, perInstance: 1, period: 30s, scaleInWindow: 2m}", s.source())
		text += fmt.Sprintf(document, "Rule", "load, group: "+s.name, rule)
	}
	return text
}

// source returns the name of the metric source that has the service's backlog.
func (s *service) source() string { return s.namespace + "-" + s.name }

func (f *fleet) applyService(s *service) {
	f.mustRun(s.render(), "apply", "-n", s.namespace, "-f", "-")
}

// groupOf returns the service's record, or nil before the first apply.
func (f *fleet) groupOf(s *service) *autoscaling.Group {
	return f.state().GroupByID(s.namespace, s.name)
}

// rental is the host group. It has none if maxHosts is 0.
type rental struct{ maxHosts, typeMiB, engineMiB int }

func (r rental) render() string {
	return fmt.Sprintf(`{kind: Configuration, metadata: {name: host}, spec: {provider: machines, cpuMillis: %d, memoryMib: %d}}
---
{kind: Group, metadata: {name: hosts}, spec: {configuration: host, minSize: 0, maxSize: %d, hostGroup: {provider: cloud, scaleInAfter: 3m}}}`,
		hostCPUMillis, r.typeMiB, r.maxHosts)
}

func (f *fleet) drawHosts(r dice) {
	mib := pick(r, 1024, 1024, 2048)
	for n := range pick(r, 1, 2, 2, 2, 3) {
		f.hosts = append(f.hosts, &smallHost{id: fmt.Sprint("h", n+1), memoryMiB: mib})
	}
	f.logf("== %d hosts have %d MiB each", len(f.hosts), mib)
	if r.oneIn(3) {
		f.rental = rental{maxHosts: pick(r, 1, 2), typeMiB: pick(r, mib, mib, 2*mib), engineMiB: mib}
	}
	if last := f.hosts[len(f.hosts)-1]; len(f.hosts) > 1 {
		last.ownerMiB = mib * pick(r, 0, 10, 30) / 100
		f.logf("== the owner's own containers use %d MiB of %s", last.ownerMiB, last.id)
	}
}
