package month

import (
	"regexp"
	"strings"
)

// deletionAdvice matches the commands with which apply says how to delete a service that the files no longer have.
var deletionAdvice = regexp.MustCompile(`asctl (?:group|configuration) delete [-\w ]+`)

// removalAdvice matches the flag with which apply says how to remove a host name or a volume on purpose.
var removalAdvice = regexp.MustCompile(`(--hostname|--volume) ([\w:/]+=)(?:\s|$)`)

// emptyStartAdvice matches the flag with which apply says how to go on without the data of an image's VOLUME.
var emptyStartAdvice = regexp.MustCompile(`as it is: (--skip-data-check) (\S+)`)

// renameAdvice matches the flag with which apply says how to take over the groups of a project with another name.
var renameAdvice = regexp.MustCompile(`--rename-from[ =]([-\w]+)`)

// moveAdvice matches a group whose volumes are on two hosts, and the command that brings them together.
var moveAdvice = regexp.MustCompile("group (\\w+) cannot start while .*`asctl (volume move [^`]+)`")

// apply applies a project as a user who reads the output: it deletes the services that are left over, and repeats a
// refused command in the way that is advised.
func (m *month) apply(p project) result {
	r := m.applyOnce(p)
	isAdvised := false
	for _, command := range deletionAdvice.FindAllString(r.output, -1) {
		m.follow(command)
		isAdvised = true
	}
	removals := removalAdvice.FindAllStringSubmatch(r.output, -1)
	for _, match := range append(removals, emptyStartAdvice.FindAllStringSubmatch(r.output, -1)...) {
		p.extraFlags = append(p.extraFlags, match[1], match[2])
		isAdvised = true
	}
	if match := renameAdvice.FindStringSubmatch(r.output); match != nil && p.wasCalled(match[1]) {
		p.renameFrom = match[1]
		isAdvised = true
	}
	if match := moveAdvice.FindStringSubmatch(r.output); match != nil && r.failed() {
		m.moved = groupID{p.namespace(), match[1]}
		m.asctl("group", "cancel-refresh", m.moved.service, "-n", m.moved.namespace)
		m.asctl(m.waiting(append(strings.Fields(match[2]), "--yes")...)...)
		isAdvised = true
	}
	if r.failed() && isAdvised {
		return m.applyOnce(p)
	}
	return r
}

// follow runs a command that AS has advised.
func (m *month) follow(command string) {
	args := append(strings.Fields(command)[1:], "--yes")
	if m.hasSilentHost() {
		args = append(args, "--timeout", briefWait.String())
	}
	m.asctlFor(patientWait, args...)
}

// applyOnce runs "apply --wait", and checks the promises.
func (m *month) applyOnce(p project) result {
	m.prepare(p)
	if m.isMoving() { // the move may stop a service right after the apply has found it ready
		m.applyFor(uninterrupted, p)
		within(patientWait, func() bool { return m.hasSilentHost() || !m.isMoving() })
	}
	dryRun := m.query(p.command("apply", "--dry-run")...)
	served := m.servedPaths(p)
	before := m.containers()
	r := m.applyFor(uninterrupted, p)
	m.checkDryRun(p, dryRun, r)
	m.checkBuilds(p, r)
	m.checkMissing(r)
	if r.failed() {
		m.checkOutcome(p, r, before)
		m.checkStillServed(served, "a failed apply")
		m.check()
		m.checkDiagnoses(p)
		return r
	}
	m.checkApplied(p)
	return r
}

// checkApplied follows an "apply --wait" that has succeeded.
func (m *month) checkApplied(p project) {
	m.settleRoutes(p)
	m.checkReady(p)
	m.check()
	m.checkSecondApply(p)
}

func (m *month) prepare(p project) {
	m.enter(p)
	m.supplyImages(p)
	if p.hasBuilds() {
		m.startComputer()
	}
	m.claimRoutes(p)
}

// applyFor runs "apply --wait" until the user presses Ctrl-C.
func (m *month) applyFor(stop interruption, p project) result {
	r := m.asctlUntil(stop, m.waiting(p.command("apply")...)...)
	if !p.forgetsFile { // a slip is no edit, so a warning is not enough
		m.data.readWarnings(r.output)
	}
	return r
}

// applyUntil begins an apply, and interrupts it.
func (m *month) applyUntil(stop interruption, p project) {
	m.prepare(p)
	m.remark("%s", stop)
	m.applyFor(stop, p)
}

func (m *month) remove(p project) {
	m.enter(p)
	m.unsettleRoutes(p, nil)
	if r := m.asctl(m.waiting(p.command("delete", "--force", "--yes")...)...); !r.failed() {
		m.dropRoutes(p)
	}
	m.check()
}
