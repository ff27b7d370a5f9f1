package days

import (
	"slices"
	"time"
)

// feature is a way of scaling that the files may have.
type feature string

const (
	simpleAlarms feature = "alarms with simple rules"
	stepAlarms   feature = "alarms with step rules"
	loadRule     feature = "a load rule"
	trackingRule feature = "a tracking rule"
	windowRule   feature = "a window"
	sizeSchedule feature = "a schedule of sizes"
	minSchedule  feature = "a schedule of minimums"
	ruleSchedule feature = "a schedule of rules"
	bareAlarm    feature = "an alarm without rules"
	lifetime     feature = "a lifetime"
	warmPool     feature = "a warm pool"
)

// featureKinds has a row for the features that exclude each other.
var featureKinds = [][]feature{
	{simpleAlarms, simpleAlarms, stepAlarms}, {loadRule}, {trackingRule}, {windowRule},
	{sizeSchedule, minSchedule, ruleSchedule}, {bareAlarm}, {lifetime}, {warmPool},
}

const (
	highThreshold    = 5
	tasksPerInstance = 2
	windowCapacity   = 6
	windowHours      = 3
	daySize          = 4
	nightSize        = 2
	launchTimeout    = 10 * time.Minute
	launchHook       = "warm-up"
)

var hookNames = []string{launchHook, "save-logs", "sign-off"}

// files are the user's manifests. An edit replaces their slices.
type files struct {
	workFields
	jobFields
	version          int
	pin              int // the version that the group names; 0: the latest
	queueVersion     int // the first that reads the second queue; 0: none does
	minSize, maxSize int
	features         []feature
	hooks            []string
	hasFormulas      bool
	launchesFirst    bool
	reusesWarm       bool
	windowHour       int
	shiftHours       int // the period of the schedules

	cooldown, stopTimeout, hookTimeout, canaryTime, maxLifetime, launchWindow time.Duration
}

func drawFiles(r dice, p program) files {
	f := files{
		version: 1, features: drawFeatures(r), hooks: drawHooks(r), launchesFirst: r.oneIn(4),
		reusesWarm: r.oneIn(2) && p.protects, windowHour: pick(r, 3, 9, 20), shiftHours: pick(r, 6, 24),
		cooldown: r.minutes(1, 5, 5, 15), stopTimeout: r.minutes(1, 30, 30), hookTimeout: r.minutes(5, 60),
		canaryTime: r.minutes(1, 5, 10), maxLifetime: r.minutes(120, 480), launchWindow: r.minutes(5, 10),
	}
	f.drawSizes(r)
	return f
}

func drawFeatures(r dice) (features []feature) {
	for _, kind := range r.Perm(len(featureKinds))[:pick(r, 2, 3, 3)] {
		features = append(features, pick(r, featureKinds[kind]...))
	}
	return features
}

func drawHooks(r dice) []string {
	return slices.DeleteFunc(slices.Clone(hookNames), func(string) bool { return !r.oneIn(3) })
}

// drawSizes draws bounds that suit the features.
func (f *files) drawSizes(r dice) {
	f.minSize = pick(r, 0, 1, 2)
	f.maxSize = pick(r, 2, 4, 6, 10)
	if !f.readsQueue() || f.has(trackingRule) {
		f.minSize = max(f.minSize, 1)
	}
	if f.hasSchedule() {
		f.maxSize = max(f.maxSize, daySize)
	}
}

func (f *files) has(anyOf ...feature) bool {
	return slices.ContainsFunc(anyOf, func(one feature) bool { return slices.Contains(f.features, one) })
}

func (f *files) hasAlarms() bool   { return f.has(simpleAlarms, stepAlarms) }
func (f *files) readsQueue() bool  { return f.hasAlarms() || f.has(loadRule) }
func (f *files) hasMetrics() bool  { return f.readsQueue() || f.has(trackingRule) }
func (f *files) hasSchedule() bool { return f.has(sizeSchedule, minSchedule, ruleSchedule) }

// morningHour and eveningHour are the first hours of a day at which the scheduled tasks run.
func (f *files) morningHour() int { return f.shiftHours / 3 }
func (f *files) eveningHour() int { return f.shiftHours * 5 / 6 }

// windowSize returns the capacity that the window asks for now.
func (f *files) windowSize() int {
	hours := time.Now().UTC().Hour() - f.windowHour
	if f.has(windowRule) && hours >= 0 && hours < windowHours {
		return windowCapacity
	}
	return 0
}
