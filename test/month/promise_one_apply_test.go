package month

import (
	"regexp"
	"slices"
	"strings"
)

// refusalCodes are the exit codes of asctl for wrong usage, a missing resource, a conflict and a lack of rights.
var refusalCodes = []int{2, 3, 4, 5}

const (
	uncheckedNote = "note: not checked:"
	buildsNote    = uncheckedNote + " the builds of"
)

var changeLine = regexp.MustCompile(`(?m)^\S+/\S+ (created|updated|deleted|deployed again)`)

func (m *month) checkDryRun(p project, dryRun, applied result) {
	isForetold := dryRun.failed() || strings.Contains(strings.ReplaceAll(dryRun.output, buildsNote, ""), uncheckedNote)
	isRefused := applied.isRefused() || applied.says("(INVALID_ARGUMENT)")
	hidesBuilds := p.hasBuilds() && !dryRun.failed() && !dryRun.says(buildsNote)
	var fault string
	switch {
	case hidesBuilds && applied.says(buildCue):
		fault = "builds, and its dry run does not say that it has not checked that"
	case isRefused && !isForetold && !m.hasPushedNewImage(p, applied):
		fault = "refuses what its dry run has accepted"
	case isRefused && dryRun.failed() && changeLine.MatchString(applied.output):
		fault = "changes something before a refusal that its dry run knows"
	default:
		return
	}
	m.remark("before that apply:")
	m.show(p.command("apply", "--dry-run"), dryRun)
	m.broken(appliesOnce, "the apply of step %d %s", m.step, fault)
}

// hasPushedNewImage reports whether a refused apply has built another image than its dry run could assume.
func (m *month) hasPushedNewImage(p project, applied result) bool {
	if !applied.says(pushedCue) {
		return false
	}
	return slices.ContainsFunc(p.services, func(s service) bool {
		if s.origin == onHosts {
			return false
		}
		assumed := m.query("configuration", "get", s.name, "-n", p.namespace(), "--jq", ".image")
		return assumed.failed() || !applied.says(" of "+strings.TrimSpace(assumed.output))
	})
}

// checkSecondApply follows an apply that has succeeded.
func (m *month) checkSecondApply(p project) {
	if diff := m.query(p.command("diff")...); diff.failed() {
		m.show(p.command("diff"), diff)
		m.broken(appliesOnce, "diff exits with %d after the apply of step %d", diff.code, m.step)
	}
	before := m.instancesOf(p)
	command := m.waiting(p.command("apply")...)
	second := m.query(command...)
	hasNew := slices.ContainsFunc(m.instancesOf(p), func(id string) bool { return !slices.Contains(before, id) })
	hasRestarted := hasNew && !m.hasSilentHost() // a lost host's containers are replaced in any case
	if hasRestarted || changeLine.MatchString(second.output) {
		m.show(command, second)
		m.broken(appliesOnce, "a second apply changes something in step %d", m.step)
	}
}

func (m *month) instancesOf(p project) (ids []string) {
	for _, c := range m.containers() {
		if c.namespace == p.namespace() {
			ids = append(ids, c.instance)
		}
	}
	return ids
}
