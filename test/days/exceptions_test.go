package days

import "time"

// exception is a reason for which a goal may wait. doc.go lists them.
type exception struct {
	name    string
	applies func(*days) bool
	// words is a pattern for a text that names this cause, and remedy one for the commands that end it.
	words, remedy string
	// isOrdinary is set if explain is enough, and doctor need not warn.
	isOrdinary bool
}

var cooldown = &exception{
	name: "the cooldown", words: "cool",
	applies: func(d *days) bool { return isAhead(d.group.GetCooldownUntil().AsTime()) },
}

var scaleOut = &exception{
	name: "a scale-out that still launches", words: "launch|scale.out|starting",
	applies: func(d *days) bool { return d.isScalingOut },
}

var protection = &exception{
	name: "a protection", words: "protect", remedy: "unprotect|instance remove",
	applies: func(d *days) bool { return count(d.serving, (*worker).isProtected) > 0 },
}

var blindness = &exception{
	name: "a blind source", words: "no data|blind|exporter is down|without.data",
	applies: func(d *days) bool { return d.files.readsQueue() && isAhead(d.blindUntil) },
}

var runawayBound = &exception{
	name: "the runaway bound", words: "hook|leaving|remov|terminat",
	applies: func(d *days) bool { return len(d.leaving)-min(d.finishing, d.maxSize)+d.withdrawn > d.maxSize },
}

var protectedAboveMax = &exception{
	name: "protected instances that fill the runaway bound", words: protection.words, remedy: protection.remedy,
	applies: func(d *days) bool { return d.canaries == 0 && count(d.serving, (*worker).isProtected) > d.maxSize },
}

var unknownAboveMax = &exception{
	name: "single-use instances without a check that fill the surge", words: "next launch",
	applies: func(d *days) bool { return d.files.hidesTasks() && len(d.serving) > d.maxSize },
}

var badVersion = &exception{
	name: "a bad version", words: "fail|exit|crash|launch",
	applies: func(d *days) bool { return d.flaws[int(d.group.GetLaunchConfiguration().GetVersion())] != works },
}

var hungLaunch = &exception{
	name: "a launch that hangs", words: "launch|starting|hook",
	applies: func(d *days) bool {
		return count(d.launching, func(w *worker) bool { return w.flaw == hangs && d.flaws[w.version] == works }) > 0
	},
}

var hungOldLaunch = &exception{
	name: "an earlier version's launch that hangs, and may have a task", words: "launch|starting|hook",
	applies: func(d *days) bool {
		isHung := func(w *worker) bool { return w.flaw == hangs && w.version < d.files.version }
		return d.files.hidesTasks() && count(d.launching, isHung) > 0
	},
}

var failingChecks = &exception{
	name: "a failed dependency", words: "health|check",
	applies: func(d *days) bool { return isAhead(d.trouble.end) },
}

var nothingScalesIn = &exception{
	name: "a schedule that only lowers the minimum", words: "smaller|scale.in|lower",
	applies: func(d *days) bool { return d.files.has(minSchedule) && d.desired <= daySize },
}

var badDeploy = &exception{
	name: "a bad version that had no canary", words: badVersion.words, remedy: "group rollback", applies: badVersion.applies,
}

var allBusy = &exception{
	name: "busy instances", words: "busy", isOrdinary: true,
	applies: func(d *days) bool {
		paired := 2*d.canaries + d.launchingCanaries // a canary stays with the instance that it replaces
		return count(d.serving, d.seemsBusy) >= max(1, len(d.serving)-paired)
	},
}

var manyFinish = &exception{
	name: "maxSize instances that finish", words: "finish", remedy: "--force|hook complete",
	applies: func(d *days) bool { return d.finishing > 0 && len(d.leaving) >= d.maxSize },
}

var hiddenTasks = &exception{
	name: "single-use instances that may have tasks", words: "task", isOrdinary: true,
	applies: func(d *days) bool {
		seesNoWork := d.files.has(loadRule) && min(time.Since(d.workTime), time.Since(d.blindUntil), time.Since(d.downUntil)) > idleAfter
		precedesRule := func(w *worker) bool { return w.version <= d.files.queueVersion }
		return d.files.hidesTasks() && (!seesNoWork || count(d.serving, precedesRule) > 0)
	},
}

var fullQuota = &exception{
	name: "the quota", words: "quota",
	applies: func(d *days) bool { return d.isAtQuota },
}

var refusingProvider = &exception{
	name: "a provider that refuses all calls", words: "refuses|unreachable",
	applies: func(d *days) bool { return d.refusal != nil },
}

var launchLimit = &exception{
	name: "the limit on launches", words: "maxLaunchesPerHour",
	applies: func(d *days) bool {
		return d.files.maxLaunches > 0 && d.launchesWithin(time.Hour) >= d.files.maxLaunches
	},
}
