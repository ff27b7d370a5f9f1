package days

import (
	"fmt"
	"strings"
	"time"
)

// firstJobSeed is the first seed that may have hooks with jobs.
const firstJobSeed = 6000

// The hooks that no worker completes.
const (
	autoPrefix  = "auto-"
	prepareHook = autoPrefix + "prepare" // the only launch hook among them
	saveHook    = autoPrefix + "save"    // in the instance
	cleanHook   = autoPrefix + "clean"   // outside it, for all causes
	reportHook  = autoPrefix + "report"  // outside it, for some causes
	keepHook    = autoPrefix + "keep"    // keeps a failed instance, without a job
)

const (
	jobTimeout = time.Minute
	keepTime   = 5 * time.Minute
	// crowdSize is that of the group crowd, whose machines do nothing. It needs more jobs at once than may run.
	crowdSize = 25

	failsItsJob flaw = "fails its launch job"
)

// The places of a job, as the end of its hook's spec. Each resets the others, since an apply keeps what it omits.
const (
	inInstance = `, inInstance: true}, jobGroup: ""`
	inOwnGroup = `, inInstance: false}, jobGroup: ""`
	inTools    = `, inInstance: false}, jobGroup: tools`
)

// jobFields are the hooks with jobs.
type jobFields struct {
	jobPlaces    map[string]string // by hook
	reportCauses []string
	keepsFailed  bool
	scriptEdits  int
}

func (f *jobFields) hasJob(hook string) bool { return f.jobPlaces[hook] != "" }

func drawPlace(r dice, hook string) string {
	if hook == saveHook || hook == prepareHook && r.oneIn(2) {
		return inInstance
	}
	return pick(r, inOwnGroup, inTools)
}

func (d *days) drawJobs(r dice) {
	if d.seed < firstJobSeed || r.oneIn(3) {
		return
	}
	d.jobHistory = jobHistory{jobDice: r, processes: map[string]*process{}, jobRuns: map[jobKey]*process{}}
	f := &d.files
	f.jobPlaces = map[string]string{}
	for _, hook := range []string{prepareHook, saveHook, cleanHook, reportHook} {
		if !r.oneIn(3) {
			f.jobPlaces[hook] = drawPlace(r, hook)
		}
	}
	f.reportCauses = []string{pick(r, "SCALE_IN", "DEPLOY"), pick(r, "UNHEALTHY", "FINISHED", "OTHER")}
	f.keepsFailed = r.oneIn(3)
	d.recordScript()
}

func (f *jobFields) renderJobs() string {
	if f.jobPlaces == nil {
		return ""
	}
	const others = `---
{kind: Configuration, metadata: {name: tools}, spec: {provider: cloud, stopTimeout: 5s}}
---
{kind: Group, metadata: {name: tools}, spec: {configuration: tools, minSize: 0, maxSize: 0}}
---
{kind: Group, metadata: {name: crowd}, spec: {configuration: tools, minSize: 0, maxSize: %d}}
`
	var text string
	for _, hook := range []string{prepareHook, saveHook, cleanHook, reportHook} {
		when := "TERMINATING"
		switch hook {
		case prepareHook:
			when = "LAUNCHING"
		case reportHook:
			when += ", causes: [" + strings.Join(f.reportCauses, ", ") + "]"
		}
		if f.hasJob(hook) {
			text += document("LifecycleHook", hook,
				"transition: %s, heartbeatTimeout: 30s, defaultResult: ABANDON, job: {command: [%s, %s], timeout: %s%s",
				when, hook, f.script(), jobTimeout, f.jobPlaces[hook])
		}
	}
	text += strings.ReplaceAll(text, "group: worker", "group: crowd")
	if f.keepsFailed {
		text += document("LifecycleHook", keepHook, "transition: TERMINATING, causes: [UNHEALTHY], heartbeatTimeout: %s", keepTime)
	}
	return fmt.Sprintf(others, crowdSize) + text
}

// planJobSteps draws the steps that only a seed with jobs has.
func (d *days) planJobSteps(r dice) {
	if d.files.jobPlaces == nil {
		return
	}
	steps := []func(*days, dice){(*days).deployBadJob, (*days).moveJob, (*days).gatherCrowd, (*days).removeDuringElection}
	if d.seed >= firstHookEditSeed {
		steps = append(steps, (*days).editLaunchJob, (*days).regretLaunchJob, (*days).deleteHookMidway)
	}
	for at := 2 * time.Hour; at < runTime-2*time.Hour; at += r.minutes(110, 170, 290) {
		step := pick(r, steps...)
		own := newDice(d.seed, r.Uint64())
		d.after(at, func() { step(d, own) })
	}
}

func (d *days) deployBadJob(r dice) {
	if !d.files.hasJob(prepareHook) {
		return
	}
	d.after(r.minutes(3, 15, 45), func() { d.deployGood(r) })
	d.newVersion(failsItsJob)
	d.apply()
}

func (d *days) moveJob(r dice) {
	if hook := pick(r, prepareHook, cleanHook); d.files.hasJob(hook) {
		d.files.jobPlaces[hook] = drawPlace(r, hook)
		d.logFiles()
		d.deployGood(r)
	}
}

// gatherCrowd launches many instances at once, and removes them during their launch jobs or later.
func (d *days) gatherCrowd(r dice) {
	resize := func(size int) {
		d.resizeCrowd(size)
		d.loseLeaderSoon(r)
	}
	d.after(pick(r, 2*tick, 15*time.Minute), func() {
		d.after(time.Hour, d.checkCrowdIsGone)
		resize(0)
	})
	resize(crowdSize)
}

func (d *days) resizeCrowd(size int) {
	if !d.asctl("group", "set-desired", "crowd", fmt.Sprint(size)) {
		d.t.Fatal("the crowd keeps its size")
	}
}

func (d *days) removeDuringElection(r dice) {
	if len(d.serving) == 0 {
		return
	}
	w := pick(r, d.serving...)
	d.askRemoval(w)
	d.acceptSize()
	clear(d.delays)
	d.after(d.program.startTime()+2*time.Minute, func() { clear(d.delays) }) // its replacement starts a cooldown
	d.loseLeaderSoon(r)
}

// loseLeaderSoon ends the term while the jobs that a command has caused are created or started, or run.
func (d *days) loseLeaderSoon(r dice) {
	if isAhead(d.downUntil) {
		return
	}
	d.unlocked(func() { time.Sleep(time.Duration(r.IntN(8))*jobLatency + jobLatency/2) })
	pick(r, d.killLeader, d.killLeader, d.loseMajority)(r)
}
