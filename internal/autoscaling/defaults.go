package autoscaling

import "time"

// DefaultGroupSpec returns the defaults of a new group. Without a desired
// capacity, a group gets its min size.
func DefaultGroupSpec() GroupSpec {
	return GroupSpec{
		DesiredMode:        DesiredMaintained,
		Zones:              []Zone{{Name: DefaultZone}},
		ZonePolicy:         ZoneBalanced,
		DefaultCooldown:    300 * time.Second,
		CooldownScope:      CooldownAlarms,
		HealthCheck:        HealthCheck{Types: []HealthType{HealthProvider}, StormThreshold: 50},
		LaunchTimeout:      600 * time.Second,
		LaunchFailureLimit: 10,
		DeletionProtection: ProtectionNone,
		Maintenance:        Maintenance{MinHealthyPercent: 90, MaxHealthyPercent: 110},
	}
}

// DefaultZone is the zone of a group without zones.
const DefaultZone = "default"

// Defaults of a group's parts.
const (
	DefaultBalancerWeight     = 1
	DefaultDrainTimeout       = 30 * time.Second
	DefaultStopTimeout        = 30 * time.Second
	DefaultProbeInterval      = 10 * time.Second
	DefaultProbeTimeout       = 5 * time.Second
	DefaultUnhealthyThreshold = 3
	DefaultHealthyThreshold   = 1
)

// DefaultAlarmTask returns the defaults of a new alarm task.
func DefaultAlarmTask() AlarmTask {
	return AlarmTask{
		Metric:            Metric{Source: MetricSourcePush, Statistic: StatisticAverage},
		Period:            60 * time.Second,
		EvaluationPeriods: 1,
		State:             AlarmInsufficientData,
	}
}

// The metric sources that always exist.
const (
	MetricSourceProvider = "provider"
	MetricSourceBalancer = "balancer"
	MetricSourcePush     = "push"
)

// What the compute providers measure: the metrics of the source "provider". Those of the network are bytes per second.
const (
	MetricCPU        = "cpu_utilization"
	MetricMemory     = "memory_utilization"
	MetricNetworkIn  = "network_in"
	MetricNetworkOut = "network_out"
	// The percentage of time in which an instance waited for a CPU, and the part of it that its own limit caused.
	MetricCPUPressure  = "cpu_pressure"
	MetricCPUThrottled = "cpu_throttled"
)

// What the balancers of a group measure: the metrics of the source "balancer". Requests and
// errors are per second, latencies are seconds.
const (
	MetricRequests          = "requests"
	MetricRequestsPerTarget = "requests_per_target" // by the instances in service
	MetricErrors            = "errors"
	MetricRejected          = "rejected" // requests that were shed; they count in MetricRequests
	MetricOpenRequests      = "open_requests"
	MetricLatencyP50        = "latency_p50"
	MetricLatencyP99        = "latency_p99"
	MetricQueued            = "queued" // requests that wait in the built-in balancer
	MetricQueueTimeP99      = "queue_time_p99"
	MetricCompleted         = "completed" // responses with a status below 500
)

// measuredMetrics are the metrics that the service measures by itself, by source.
var measuredMetrics = map[string][]string{
	MetricSourceProvider: {MetricCPU, MetricMemory, MetricNetworkIn, MetricNetworkOut, MetricCPUPressure, MetricCPUThrottled},
	MetricSourceBalancer: {
		MetricRequestsPerTarget, MetricRequests, MetricOpenRequests, MetricErrors, MetricLatencyP50, MetricLatencyP99,
		MetricRejected, MetricQueued, MetricQueueTimeP99, MetricCompleted,
	},
}

// HasNames reports whether the metrics of the source belong to a group and have names.
// Other sources measure what their configuration or a query says.
func HasNames(source string) bool {
	return source == MetricSourcePush || measuredMetrics[source] != nil
}

// How long samples are kept: by the second, and by the minute.
const (
	SecondsKept = 15 * time.Minute
	MinutesKept = 24 * time.Hour
)

// LaunchSlack is how late a run may start even if the launch window is shorter: a
// change of leader must not lose the runs of a task without a window.
const LaunchSlack = 10 * time.Second

// DefaultScheduledTask returns the defaults of a new scheduled task.
func DefaultScheduledTask() ScheduledTask {
	return ScheduledTask{TimeZone: "UTC", LaunchWindow: 600 * time.Second}
}
