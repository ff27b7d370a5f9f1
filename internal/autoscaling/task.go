package autoscaling

import (
	"cmp"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// AlarmTask watches a metric of its group and requests rules.
type AlarmTask struct {
	Meta
	Group             UID           `cbor:"10,keyasint,omitempty"`
	Disabled          bool          `cbor:"11,keyasint,omitempty"`
	Metric            Metric        `cbor:"12,keyasint,omitempty"`
	Period            time.Duration `cbor:"13,keyasint,omitempty"`
	Comparison        Comparison    `cbor:"14,keyasint,omitempty"`
	Threshold         float64       `cbor:"15,keyasint"`
	EvaluationPeriods int32         `cbor:"16,keyasint,omitempty"` // N
	DatapointsToAlarm int32         `cbor:"17,keyasint,omitempty"` // M of N
	Rules             []string      `cbor:"18,keyasint,omitempty"` // ids in the group
	// FailsRefresh fails a refresh of the group during which the task enters ALARM.
	FailsRefresh bool `cbor:"19,keyasint,omitempty"`

	State       AlarmState `cbor:"30,keyasint,omitempty"`
	StateReason note.Note  `cbor:"31,keyasint,omitempty"`
	StateTime   Time       `cbor:"32,keyasint,omitempty" time:"since"`
	// RequestTime is when its rules were last requested. While the alarm is in
	// ALARM, they are requested again each period.
	RequestTime Time `cbor:"33,keyasint,omitempty" time:"since"`
	// Blind is set while the alarm has no datapoint at all. StateReason then says why, and
	// follows the cause.
	Blind bool `cbor:"34,keyasint,omitempty"`
	// BeganInRefresh is set if the last breach began during a refresh, or just after one that did not succeed.
	BeganInRefresh bool `cbor:"35,keyasint,omitempty"`
}

// SettleTime returns how long the alarm may still show instances that have left. A query may look back further than the
// alarm does.
func (a *AlarmTask) SettleTime() time.Duration { return a.Window() + a.Period + 5*time.Minute }

// BlamesRefresh reports whether a breach lasts that began in a refresh. A lack of data ends it only after SettleTime:
// that may be a gap, but some metrics have samples only while there are errors.
func (a *AlarmTask) BlamesRefresh(now Time) bool {
	isInGap := a.State == AlarmInsufficientData && now < a.StateTime.Add(a.SettleTime())
	lasts := a.State == AlarmAlarm || isInGap
	return a.BeganInRefresh && lasts
}

// Window returns the time that the alarm's evaluation looks back.
func (a *AlarmTask) Window() time.Duration {
	return time.Duration(max(a.EvaluationPeriods, 1)) * a.Period
}

// AlarmState is the result of the latest evaluation of an alarm.
type AlarmState string

const (
	AlarmOK               AlarmState = "OK"
	AlarmAlarm            AlarmState = "ALARM"
	AlarmInsufficientData AlarmState = "INSUFFICIENT_DATA"
)

// Metric identifies a series of numbers, or computes one from several. Reads tells what is behind either.
type Metric struct {
	Source     string            `cbor:"1,keyasint,omitempty"` // "provider", "push", or a metric source's name
	Namespace  string            `cbor:"2,keyasint,omitempty"`
	Name       string            `cbor:"3,keyasint,omitempty"`
	Dimensions map[string]string `cbor:"4,keyasint,omitempty"`
	Statistic  Statistic         `cbor:"5,keyasint,omitempty"`
	Query      string            `cbor:"6,keyasint,omitempty" text:"lines"` // in the language of the source
	// Formula is set in place of Source, Name and Query. Inputs are sorted by ID.
	Formula string        `cbor:"7,keyasint,omitempty" text:"lines"`
	Inputs  []MetricInput `cbor:"8,keyasint,omitempty"`
}

// Series returns the name of the metric's samples. A source with neither names nor queries has one value.
func (m Metric) Series() string { return cmp.Or(m.Name, m.Query, "value") }

// Statistic combines the samples of a period into one number.
type Statistic string

const (
	StatisticAverage Statistic = "AVERAGE"
	StatisticMinimum Statistic = "MINIMUM"
	StatisticMaximum Statistic = "MAXIMUM"
	StatisticSum     Statistic = "SUM"
	StatisticP50     Statistic = "P50"
	StatisticP90     Statistic = "P90"
	StatisticP99     Statistic = "P99"
)

// Comparison compares a datapoint with the threshold.
type Comparison string

const (
	GreaterThan        Comparison = "GREATER_THAN"
	GreaterThanOrEqual Comparison = "GREATER_THAN_OR_EQUAL"
	LessThan           Comparison = "LESS_THAN"
	LessThanOrEqual    Comparison = "LESS_THAN_OR_EQUAL"
)

// ScheduledTask runs a rule or sets capacity at given times.
type ScheduledTask struct {
	Meta
	Group        UID           `cbor:"10,keyasint,omitempty"`
	Disabled     bool          `cbor:"11,keyasint,omitempty"`
	StartTime    Time          `cbor:"12,keyasint,omitempty" time:"given"` // the only run, or the earliest
	Cron         string        `cbor:"13,keyasint,omitempty"`              // empty: once
	TimeZone     string        `cbor:"14,keyasint,omitempty"`
	EndTime      Time          `cbor:"15,keyasint,omitempty" time:"given"`
	LaunchWindow time.Duration `cbor:"16,keyasint,omitempty"`
	Rule         string        `cbor:"17,keyasint,omitempty"` // id in the group, or
	Capacity     *Capacity     `cbor:"18,keyasint,omitempty"`
	Job          *JobSpec      `cbor:"19,keyasint,omitempty"` // in place of both
	RunAtStart   bool          `cbor:"20,keyasint,omitempty"` // StartTime is a run even if Cron does not match it

	// NextRun is the replicated cursor: the next run that is due. It is computed
	// from the previous run and never from the current time. Never: there is no
	// further run.
	NextRun Time     `cbor:"30,keyasint,omitempty" time:"cursor"`
	LastRun *LastRun `cbor:"31,keyasint,omitempty"`
	// RetryTime is when a due run of a rule is tried again, after the group was
	// busy or paused. Never: no run waits.
	RetryTime Time `cbor:"32,keyasint,omitempty" time:"cursor"`
	// LastJob is the newest job that the task has started. JobFailure is set if the last one that ended failed or is
	// UNKNOWN.
	LastJob    InstanceID `cbor:"33,keyasint,omitempty"`
	JobFailure note.Note  `cbor:"34,keyasint,omitempty"`
}

// Capacity is a set of sizes to apply at once. A nil size stays as it is.
type Capacity struct {
	Min     *int32 `cbor:"1,keyasint,omitempty"`
	Desired *int32 `cbor:"2,keyasint,omitempty"`
	Max     *int32 `cbor:"3,keyasint,omitempty"`
}

// LastRun is the result of a scheduled task's latest run.
type LastRun struct {
	Time     Time       `cbor:"1,keyasint,omitempty" time:"history"` // when it was due
	Outcome  RunOutcome `cbor:"2,keyasint,omitempty"`
	Activity ActivityID `cbor:"3,keyasint,omitempty"`
	Reason   note.Note  `cbor:"4,keyasint,omitempty"`
}

// RunOutcome is the result of a scheduled run.
type RunOutcome string

const (
	RunRun     RunOutcome = "RUN"
	RunMissed  RunOutcome = "MISSED"  // no leader was there during the launch window
	RunExpired RunOutcome = "EXPIRED" // the group stayed busy or paused for the launch window
	RunRefused RunOutcome = "REFUSED" // for a reason that is not temporary
)
