package days

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// render returns the files as YAML, with a line for each document.
func (f *files) render() string {
	text := document("Configuration", "worker", `provider: cloud, cpuMillis: 1000, stopTimeout: %s, env: {VERSION: "%d"}`,
		f.stopTimeout, f.version)
	text += f.renderGroup()
	for _, one := range f.features {
		text += f.renderFeature(one)
	}
	for _, hook := range f.hooks {
		transition := "TERMINATING"
		timeout := f.hookTimeout
		if hook == launchHook {
			transition = "LAUNCHING"
			timeout = 5 * time.Minute
		}
		text += document("LifecycleHook", hook, "transition: %s, heartbeatTimeout: %s, defaultResult: ABANDON", transition, timeout)
	}
	return f.renderJobs() + text
}

func document(kind, name, spec string, args ...any) string {
	if name != "worker" {
		name += ", group: worker"
	}
	return fmt.Sprintf("---\n{kind: %s, metadata: {name: %s}, spec: {%s}}\n", kind, name, fmt.Sprintf(spec, args...))
}

func (f *files) renderGroup() string {
	configuration := "worker"
	if f.pin > 0 {
		configuration += fmt.Sprint("@", f.pin)
	}
	spec := fmt.Sprintf("configuration: %s, minSize: %d, maxSize: %d", configuration, f.minSize, f.maxSize)
	spec += fmt.Sprintf(", defaultCooldown: %s, defaultWarmup: 1m", f.cooldown)
	spec += fmt.Sprintf(", rollout: {onChange: REFRESH, checkpointDelay: %s}", f.canaryTime)
	if f.launchesFirst {
		spec += ", maintenance: {minHealthyPercent: 100, maxHealthyPercent: 150}"
	}
	if f.has(lifetime) {
		spec += fmt.Sprintf(", maxInstanceLifetime: %s", f.maxLifetime)
	}
	if f.has(warmPool) && f.hasBusyCheck() {
		spec += ", warmPool: {size: 2, mode: STOPPED}"
	} else if f.has(warmPool) {
		spec += fmt.Sprintf(", warmPool: {size: 2, reuse: %t}", f.reusesWarm)
	}
	return document("Group", "worker", "%s", spec+f.renderWork())
}

func (f *files) renderFeature(one feature) string {
	const exact = "simple: {adjustmentType: EXACT_CAPACITY, adjustment: %d}"
	switch one {
	case simpleAlarms:
		return document("Rule", "add", "simple: {adjustment: 2}") +
			document("Rule", "remove", "simple: {adjustment: -1}") + f.renderAlarms("add", "remove")
	case stepAlarms:
		return document("Rule", "up", "step: {steps: [{lowerBound: 0, upperBound: 9, adjustment: 1}, {lowerBound: 9, adjustment: 3}]}") +
			document("Rule", "down", "step: {steps: [{upperBound: 0, adjustment: -1}]}") + f.renderAlarms("up", "down")
	case loadRule:
		source := "queue"
		if f.queueVersion > 0 {
			source = secondQueue
		}
		return document("Rule", "load", "load: {metric: %s, perInstance: %d, period: 1m}", f.queueMetric(source), f.perInstance())
	case trackingRule:
		return document("Rule", "cpu",
			"targetTracking: {metric: %s, target: 70, period: 1m, predictive: false}", f.cpuMetric())
	case windowRule:
		return document("Rule", "window", `window: {cron: "0 %d * * *", duration: %dh, capacity: %d}`, f.windowHour, windowHours, windowCapacity)
	case sizeSchedule:
		return f.renderSchedule("capacity: {desiredCapacity: %d}")
	case minSchedule:
		return f.renderSchedule("capacity: {minSize: %d}")
	case ruleSchedule:
		return document("Rule", fmt.Sprint("to-", daySize), exact, daySize) +
			document("Rule", fmt.Sprint("to-", nightSize), exact, nightSize) + f.renderSchedule("rule: to-%d")
	case bareAlarm:
		return document("AlarmTask", "backlog", "metric: %s, comparison: GREATER_THAN, threshold: 30", f.queueMetric("queue"))
	default: // a field of the group
		return ""
	}
}

func (f *files) renderAlarms(up, down string) string {
	spec := "metric: " + f.queueMetric("queue") + ", comparison: %s, threshold: %d, rules: [%s]"
	return document("AlarmTask", "high", spec, "GREATER_THAN", highThreshold, up) +
		document("AlarmTask", "low", spec, "LESS_THAN", 1, down)
}

// hoursFrom returns the field of a cron expression with one hour of each shift.
func (f *files) hoursFrom(first int) string {
	var hours []string
	for hour := first; hour < 24; hour += f.shiftHours {
		hours = append(hours, strconv.Itoa(hour))
	}
	return strings.Join(hours, ",")
}

// renderSchedule returns two tasks. Their action is a format for the size.
func (f *files) renderSchedule(action string) string {
	spec := `cron: "0 %s * * *", launchWindow: %s, ` + action
	return document("ScheduledTask", "morning", spec, f.hoursFrom(f.morningHour()), f.launchWindow, daySize) +
		document("ScheduledTask", "evening", spec, f.hoursFrom(f.eveningHour()), f.launchWindow, nightSize)
}
