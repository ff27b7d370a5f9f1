package month

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// overlapWait is the time limit of an apply that may have to wait for the deploys of another.
const overlapWait = 3 * time.Minute

// pipeline is an "apply --wait" that runs in the background, in a checkout of its own.
type pipeline struct {
	project project
	args    []string
	log     string // the file with its output
	process *os.Process
	ended   chan struct{}
	code    int // once it has ended
}

func (m *month) checkOut(p project) *pipeline {
	p.dir = m.fresh("checkout")
	m.prepare(p)
	return &pipeline{
		project: p,
		args:    p.command("apply", "--wait", "--timeout", overlapWait.String()),
		log:     filepath.Join(m.home, p.dir+".log"),
		ended:   make(chan struct{}),
	}
}

func (m *month) launch(run *pipeline) {
	m.enter(run.project)
	log, err := os.Create(run.log)
	m.must(err)
	defer log.Close()
	c := m.asctlCommand(m.Context(), run.args)
	c.Stdout = log
	c.Stderr = log
	m.must(c.Start())
	run.process = c.Process
	go func() {
		c.Wait() // the exit code has the error
		run.code = c.ProcessState.ExitCode()
		close(run.ended)
	}()
}

// runUntil starts a pipeline, and returns when it has printed that many lines after its first change, or has ended.
func (m *month) runUntil(run *pipeline, lines int) {
	m.launch(run)
	for len(m.progressOf(run)) <= lines {
		select {
		case <-run.ended:
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
	m.remark("the apply in %s has come to: %s", run.project.dir, m.progressOf(run)[lines])
}

func (m *month) outputOf(run *pipeline) string {
	text, err := os.ReadFile(run.log)
	m.must(err)
	return string(text)
}

// progressOf returns the lines from the first change on.
func (m *month) progressOf(run *pipeline) []string {
	lines := slices.Collect(strings.Lines(m.outputOf(run)))
	if first := slices.IndexFunc(lines, changeLine.MatchString); first >= 0 {
		return lines[first:]
	}
	return nil
}

func (m *month) resultOf(run *pipeline) result {
	<-run.ended
	r := result{m.outputOf(run), run.code}
	m.enter(run.project)
	m.show(run.args, r)
	m.checkOutput(run.args, r)
	m.data.readWarnings(r.output)
	return r
}

// overlap returns a step that takes a release to any point. Then meet starts the next one, and judges the earlier.
func overlap(next change, meet func(m *month, earlier, later *pipeline)) func(*month) bool {
	return func(m *month) bool {
		if m.apply(m.project).failed() {
			return true
		}
		m.older = m.project
		m.project = m.edited(newRelease)
		earlier := m.checkOut(m.project)
		m.project = m.edited(next)
		later := m.checkOut(m.project)
		m.runUntil(earlier, m.random.IntN(3*len(m.project.services)))
		meet(m, earlier, later)
		m.checkWinner(later)
		m.apply(m.project)
		return true
	}
}

// overlapFirst lets two releases create a project. The later one no longer has the task of the earlier.
func overlapFirst(m *month) bool {
	task := plainService("migrate")
	task.isTask = true
	first := m.newProject(plainService("app"), task)
	second := first.clone()
	second.services = second.services[:1]
	second.services[0].image.tag = m.fresh("")
	earlier := m.checkOut(first)
	later := m.checkOut(second)
	later.args = append(later.args, "--remove-orphans")
	defer m.remove(second)
	m.runUntil(earlier, m.random.IntN(6))
	supersede(m, earlier, later)
	m.checkWinner(later)
	return true
}

func (m *month) checkWinner(later *pipeline) {
	if r := m.resultOf(later); r.failed() {
		m.broken(isReady, "the later apply of step %d exits with %d", m.step, r.code)
	} else {
		m.checkApplied(later.project)
	}
}

func sameRelease(*month, *project, *service) {}

// nextRelease may revert the earlier one, or add a service that is an orphan to it.
func nextRelease(m *month, p *project, s *service) {
	if m.oneIn(4) {
		*p = m.older.clone()
		return
	}
	if len(p.services) < maxServices && m.oneIn(2) {
		p.services = append(p.services, plainService(m.fresh("app")))
	}
	newRelease(m, p, s)
}

func supersede(m *month, earlier, later *pipeline) {
	m.runUntil(later, 0)
	mayHaveFinished := m.hasReachedAll(earlier.project)
	switch r := m.resultOf(earlier); {
	case r.code == 1 && r.says("superseded"):
	case r.code == 0 && mayHaveFinished:
	default:
		m.broken(isReady, `the earlier apply of step %d exits with %d, and not with 1 and "superseded"`, m.step, r.code)
	}
}

// hasReachedAll reports whether each service and task has started in the version of the files.
func (m *month) hasReachedAll(p project) bool {
	started := map[identity]bool{}
	for _, report := range slices.Concat(m.receiver.received("/starts"), m.receiver.received("/tasks")) {
		i, _ := parseIdentity(report)
		started[i] = true
	}
	return !slices.ContainsFunc(p.services, func(s service) bool { return s.replicas > 0 && !started[p.identity(s)] })
}

func accompany(m *month, earlier, later *pipeline) {
	m.runUntil(later, 0)
	if r := m.resultOf(earlier); r.failed() {
		m.broken(isReady, "the earlier of two equal applies exits with %d in step %d", r.code, m.step)
	}
}

func killEarlier(m *month, earlier, later *pipeline) {
	m.remark("that apply is killed")
	earlier.process.Kill() // it may have ended
	m.resultOf(earlier)
	m.runUntil(later, 0)
}
