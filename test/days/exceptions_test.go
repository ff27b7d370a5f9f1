package days

// exception is a reason for which a goal may wait. doc.go lists them.
type exception struct {
	name    string
	applies func(*days) bool
	// words is a pattern for a text that names this cause, and remedy one for the commands that end it.
	words, remedy string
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
	applies: func(d *days) bool { return len(d.leaving)+d.withdrawn > d.maxSize },
}

var protectedAboveMax = &exception{
	name: "protected instances that fill the runaway bound", words: protection.words, remedy: protection.remedy,
	applies: func(d *days) bool { return d.canaries == 0 && count(d.serving, (*worker).isProtected) > d.maxSize },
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
