package autoscaling

import "time"

// DefaultPercentile is that of a latency rule.
const DefaultPercentile = 95

// ConditionLatencyNotFromLoad holds while requests are slow although they do not wait for each other.
const ConditionLatencyNotFromLoad ConditionType = "LATENCY_NOT_FROM_LOAD"

// LatencyObjective turns a predictive tracking rule on requests_per_target into one that learns its target.
type LatencyObjective struct {
	Objective  time.Duration `cbor:"1,keyasint,omitempty"`
	Percentile float64       `cbor:"2,keyasint,omitempty"`
}

// NewLatencyRule returns the settings of a latency rule, with their defaults.
func NewLatencyRule(objective time.Duration) *TrackingRule {
	return &TrackingRule{
		Metric:     Metric{Source: MetricSourceBalancer, Name: MetricRequestsPerTarget, Statistic: StatisticAverage},
		Predictive: true, Headroom: DefaultHeadroom, Period: DefaultRulePeriod, ScaleInWindow: DefaultScaleInWindow,
		Latency: &LatencyObjective{Objective: objective, Percentile: DefaultPercentile},
	}
}

// Allowance returns the share of requests that may be slow.
func (o *LatencyObjective) Allowance() float64 { return 1 - o.Percentile/100 }

// Latency returns the rule's objective, or nil if it is of another kind.
func (r *Rule) Latency() *LatencyObjective {
	if r.TargetTracking == nil {
		return nil
	}
	return r.TargetTracking.Latency
}

// Belief is what a latency rule has learned. Rates are requests per second and instance.
type Belief struct {
	// Capacity is the rate that an instance carries within the objective.
	Capacity float64 `cbor:"1,keyasint,omitempty"`
	// Case is the result of the last judgment, and Exceeded when too many requests were last slow.
	Case     LatencyCase `cbor:"2,keyasint,omitempty"`
	Exceeded Time        `cbor:"3,keyasint,omitempty" time:"history"`

	// Limit is the rate at which the last episode began. Capacity does not grow until WaitUntil, which was Wait later.
	Limit     float64       `cbor:"4,keyasint,omitempty"`
	Wait      time.Duration `cbor:"5,keyasint,omitempty"`
	WaitUntil Time          `cbor:"6,keyasint,omitempty" time:"deadline"`

	// Version is the digest of what the group launches, since DeployTime.
	Version    string `cbor:"7,keyasint,omitempty"`
	DeployTime Time   `cbor:"8,keyasint,omitempty" time:"since"`

	// HadEpisode is set once an episode has lowered Capacity, which is a guess until then.
	HadEpisode bool    `cbor:"9,keyasint,omitempty"`
	Episode    Episode `cbor:"10,keyasint,omitempty"`
}

// Episode is a time in which the objective is missed. It is zero outside of one.
type Episode struct {
	Before     float64 `cbor:"1,keyasint,omitempty"` // the capacity to return to if load is not the cause
	GoodInARow int32   `cbor:"2,keyasint,omitempty"`
	// HasWitness is set while one instance is to get one request at a time. Its counts decay.
	HasWitness      bool    `cbor:"3,keyasint,omitempty"`
	WitnessRequests float64 `cbor:"4,keyasint,omitempty"`
	WitnessSlow     float64 `cbor:"5,keyasint,omitempty"`
	NotFromLoad     bool    `cbor:"6,keyasint,omitempty"`
	// Size is what the group desired when it began. The rule keeps that, since clients that wait send less.
	Size int32 `cbor:"7,keyasint,omitempty"`
	// IsSwamped is set while most requests fail. The instances may then have backlogs that no balancer sees.
	IsSwamped bool `cbor:"8,keyasint,omitempty"`
}

// LatencyCase is how a latency rule reads a minute of requests.
type LatencyCase string

// The cases. From CaseChance on, too many requests were slow, and the first that fits counts.
const (
	CaseTooFew       LatencyCase = "TOO_FEW_REQUESTS"
	CaseMet          LatencyCase = "MET"
	CaseChance       LatencyCase = "CHANCE"
	CaseSurge        LatencyCase = "SURGE"
	CaseOneInstance  LatencyCase = "ONE_SLOW_INSTANCE"
	CaseLimit        LatencyCase = "LIMIT_FOUND"
	CaseLaunching    LatencyCase = "LAUNCHING"
	CaseAsksWitness  LatencyCase = "ASKS_WITNESS"
	CaseQueue        LatencyCase = "QUEUE"
	CaseDearerDeploy LatencyCase = "DEARER_DEPLOY"
	CaseNotFromLoad  LatencyCase = "NOT_FROM_LOAD"
)

// LatencyStatus is the part of a group that its latency rule keeps for the next leader and for the balancers.
type LatencyStatus struct {
	// Belief is void unless the rule still has this uid, count of resets and objective.
	Rule      UID              `cbor:"1,keyasint,omitempty"`
	Resets    int64            `cbor:"2,keyasint,omitempty"`
	Objective LatencyObjective `cbor:"3,keyasint,omitempty"`
	Belief    Belief           `cbor:"4,keyasint,omitempty"`
	// Witness gets one request at a time, and only from WitnessNode; "": there is none.
	Witness     InstanceID `cbor:"5,keyasint,omitempty"`
	WitnessNode string     `cbor:"6,keyasint,omitempty"`
}

// IsOf reports whether the status, which may be nil, holds for the rule.
func (s *LatencyStatus) IsOf(r *Rule) bool {
	return s != nil && r.Latency() != nil && s.Rule == r.UID && s.Resets == r.Resets && s.Objective == *r.Latency()
}

func checkLatency(t *TrackingRule) error {
	const shortest, longest = time.Millisecond, time.Minute
	o := t.Latency
	if o.Objective < shortest || o.Objective > longest {
		return FieldErrorf("objective", "must be between 1ms and 1m, such as 300ms, not %v", o.Objective)
	}
	if isInRange := o.Percentile >= 50 && o.Percentile <= 99; !isInRange {
		return FieldErrorf("percentile", "must be between 50 and 99, not %v", o.Percentile)
	}
	learned := *t
	learned.Target = 1
	return checkTracking(&learned)
}
