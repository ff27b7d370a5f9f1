package autoscaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// GroupState is the state of a group as a whole.
type GroupState string

const (
	GroupActive   GroupState = "ACTIVE"
	GroupPaused   GroupState = "PAUSED"   // running work finishes, nothing new starts
	GroupDeleting GroupState = "DELETING" // all instances leave, then the group is DELETED
	GroupDeleted  GroupState = "DELETED"  // hidden, and kept until its activities expire
)

// Group keeps Desired instances of a configuration, between Min and Max. Desired
// is authoritative: the group converges to it after any disturbance.
type Group struct {
	Meta
	GroupSpec
	GroupStatus
}

// GroupSpec is the part of a group that callers set. In a Group, Min and Max are the bounds that hold now, which an
// override replaces; Group.Settings has those that callers have set. Keys 10 to 59.
type GroupSpec struct {
	Min                    int32             `cbor:"10,keyasint"`
	Max                    int32             `cbor:"11,keyasint"`
	Desired                int32             `cbor:"12,keyasint"`
	DesiredMode            DesiredMode       `cbor:"13,keyasint,omitempty"`
	Configuration          ConfigurationRef  `cbor:"14,keyasint,omitempty"`
	Zones                  []Zone            `cbor:"15,keyasint,omitempty"` // never empty: the default is one zone "default"
	ZonePolicy             ZonePolicy        `cbor:"16,keyasint,omitempty"`
	ZoneRebalance          bool              `cbor:"17,keyasint,omitempty"`
	DefaultCooldown        time.Duration     `cbor:"18,keyasint,omitempty"`
	CooldownScope          CooldownScope     `cbor:"19,keyasint,omitempty"`
	DefaultWarmup          time.Duration     `cbor:"20,keyasint,omitempty"` // 0: the cooldown
	HealthCheck            HealthCheck       `cbor:"21,keyasint,omitempty"`
	TerminationPolicies    []TerminationRule `cbor:"22,keyasint,omitempty"`
	AttachedLast           bool              `cbor:"23,keyasint,omitempty"`
	Balancers              []BalancerRef     `cbor:"24,keyasint,omitempty"`
	AccessLists            []AccessListRef   `cbor:"25,keyasint,omitempty"`
	NewInstancesProtected  bool              `cbor:"26,keyasint,omitempty"`
	KeepProtectedUnhealthy bool              `cbor:"27,keyasint,omitempty"`
	LaunchTimeout          time.Duration     `cbor:"28,keyasint,omitempty"`
	LaunchFailureLimit     int32             `cbor:"29,keyasint,omitempty"`
	Suspended              []Process         `cbor:"30,keyasint,omitempty"` // sorted
	DeletionProtection     Protection        `cbor:"31,keyasint,omitempty"`
	PropagatedLabels       []string          `cbor:"32,keyasint,omitempty"` // label keys copied to machines
	Maintenance            Maintenance       `cbor:"33,keyasint,omitempty"`
	MaxInstanceLifetime    time.Duration     `cbor:"34,keyasint,omitempty"` // 0: unlimited
	// MinUptime is how long a new machine has to run before its instance may enter
	// service. nil: the provider's default.
	MinUptime *time.Duration `cbor:"35,keyasint,omitempty"`
	// Pack fills one host after another. Otherwise, instances are spread over the hosts.
	Pack bool `cbor:"36,keyasint,omitempty"`
	// OnePerHost keeps each instance on a host without another one of the group.
	OnePerHost bool `cbor:"37,keyasint,omitempty"`
	// KeepUnknown keeps the instances of lost hosts until a caller says that their machines do
	// not run.
	KeepUnknown bool `cbor:"38,keyasint,omitempty"`
	// RebalanceDelay is how long the service leaves the zones alone after a host has come back; nil: 5 minutes.
	RebalanceDelay *time.Duration `cbor:"39,keyasint,omitempty"`
	// These three are nil unless a caller has set them.
	Rollout     *Rollout      `cbor:"40,keyasint,omitempty"`
	WarmPool    *WarmPoolSpec `cbor:"41,keyasint,omitempty"`
	ScaleToZero *ScaleToZero  `cbor:"42,keyasint,omitempty"`
	// Exclusive never lets the group have two machines.
	Exclusive bool `cbor:"43,keyasint,omitempty"`
	// AllowJobs lets jobs run beside the instance of an exclusive group, while it has no volume.
	AllowJobs bool `cbor:"51,keyasint,omitempty"`
	// HostGroup is set from its creation on if the instances are hosts.
	HostGroup *HostGroup `cbor:"45,keyasint,omitempty"`
	// ServiceNames are the names by which the machines of the namespace reach the instances.
	ServiceNames []string `cbor:"46,keyasint,omitempty"`
	// SharedVolumes may be written by all groups of the namespace that list them.
	SharedVolumes []string `cbor:"47,keyasint,omitempty"`
	// Failover lets a group of max size 1, also an exclusive one, leave a machine without data behind on a lost host.
	Failover bool `cbor:"48,keyasint,omitempty"`
	// Backup is nil unless a caller has set it.
	Backup *BackupPolicy `cbor:"49,keyasint,omitempty"`
	// MaxConnections is how many connections an instance takes through the service names; 0: unknown.
	MaxConnections int32 `cbor:"50,keyasint,omitempty"`
	// BusyCheck is nil unless a caller has set it. An instance's own is BusyCheckOf.
	BusyCheck *BusyCheck `cbor:"52,keyasint,omitempty"`
	// SingleUse makes it a success if an instance ends after it has entered service.
	SingleUse bool `cbor:"53,keyasint,omitempty"`
	// MaxLaunchesPerHour is a hard bound on the group's launches; 0: there is none.
	MaxLaunchesPerHour int32 `cbor:"54,keyasint,omitempty"`
	// MaintenanceWindow is nil unless a caller has set it.
	MaintenanceWindow *MaintenanceWindow `cbor:"55,keyasint,omitempty"`
	// MemoryReservationMiB stands in for the measured MemoryNeed; 0: none. It limits nothing.
	MemoryReservationMiB int32 `cbor:"56,keyasint,omitempty"`
}

// GroupStatus is the part of a group that the service maintains. Keys from 60.
type GroupStatus struct {
	State         GroupState  `cbor:"60,keyasint,omitempty"`
	Conditions    []Condition `cbor:"61,keyasint,omitempty"` // sorted by type, only those that hold
	CooldownUntil Time        `cbor:"62,keyasint,omitempty" time:"deadline"`
	Generation    uint64      `cbor:"63,keyasint,omitempty"` // changes of the spec, desired included
	ForceDelete   bool        `cbor:"64,keyasint,omitempty"`
	// DeleteActivity is the DELETE_GROUP activity while the group is DELETING.
	DeleteActivity ActivityID `cbor:"65,keyasint,omitempty"`
	// Converging is the last SYSTEM activity that launches missing instances or removes
	// surplus ones. Earlier ones may still run.
	Converging ActivityID `cbor:"66,keyasint,omitempty"`
	// LaunchFailures counts consecutive failed launches. A successful launch
	// resets it.
	LaunchFailures  int32     `cbor:"67,keyasint,omitempty"`
	LastLaunchError note.Note `cbor:"68,keyasint,omitempty"`
	Backoffs        []Backoff `cbor:"69,keyasint,omitempty"` // sorted by provider, zone, type
	// StormHeld is set while the storm guard prevents replacements.
	StormHeld bool `cbor:"70,keyasint,omitempty"`
	// AllFailSince is set while all instances in service fail a check. StormEndTime is when that or a storm last ended.
	AllFailSince Time `cbor:"121,keyasint,omitempty" time:"since"`
	StormEndTime Time `cbor:"122,keyasint,omitempty" time:"since"`
	// BusySurplusSince is set while capacity above desired stays because its instances are busy.
	BusySurplusSince Time `cbor:"123,keyasint,omitempty" time:"since"`
	// ResumeTime is when a pause or a suspension last ended during which people may have stopped and started its machines.
	ResumeTime Time `cbor:"119,keyasint,omitempty" time:"since"`
	// CheckChangeTime is when the group last got another probe, or another check by a pool.
	CheckChangeTime Time `cbor:"124,keyasint,omitempty" time:"since"`
	// FirstUse records when the group first used each configuration version.
	// Termination policies compare these ages.
	FirstUse []ConfigurationUse `cbor:"71,keyasint,omitempty"`
	// CooldownCause is a sentence about the activity that started the cooldown.
	CooldownCause note.Note `cbor:"73,keyasint,omitempty"`
	// RefusalActivity is the newest REJECTED activity. An equal refusal is counted
	// there.
	RefusalActivity ActivityID `cbor:"74,keyasint,omitempty"`
	// DeleteTime is when the group became DELETED.
	DeleteTime Time `cbor:"75,keyasint,omitempty" time:"since"`
	// Fitted is the Generation whose balancers and access lists the instances in
	// service have or are getting.
	Fitted uint64 `cbor:"76,keyasint,omitempty"`
	// SkipHooks is set while the group is DELETING without its terminate hooks.
	SkipHooks bool `cbor:"77,keyasint,omitempty"`
	// RebalanceTime is the earliest time at which the service rebalances the zones
	// by itself.
	RebalanceTime Time `cbor:"78,keyasint,omitempty" time:"deadline"`
	// RebalanceAsked is set by a request to rebalance. It is cleared when the
	// zones are even or no further move is possible.
	RebalanceAsked bool `cbor:"79,keyasint,omitempty"`
	// Refresh is the newest refresh; nil: the group has had none.
	Refresh *RefreshStatus `cbor:"80,keyasint,omitempty"`
	// BorrowsConfiguration is set if a caller whose grant is limited to groups has chosen the configuration. Such a grant
	// then does not extend to it.
	BorrowsConfiguration bool `cbor:"81,keyasint,omitempty"`
	// StandIns serve after a restore until instances do.
	StandIns []StandIn `cbor:"95,keyasint,omitempty"`
	// WarmFailures counts consecutive waves of failures in the warm pool, and WarmError is the last one. The pool is not
	// filled before WarmRetryTime.
	WarmFailures  int32     `cbor:"90,keyasint,omitempty"`
	WarmError     note.Note `cbor:"91,keyasint,omitempty"`
	WarmRetryTime Time      `cbor:"92,keyasint,omitempty" time:"deadline"`
	// WarmRemovals counts the requests that have removed new machines of the warm pool.
	WarmRemovals Waves `cbor:"93,keyasint,omitempty"`
	// Reclaims has at most one entry for each zone and type. They are forgotten together with the launch failures.
	Reclaims []Reclaim `cbor:"94,keyasint,omitempty"`
	// Kept has the versions whose settings differ from the spec. Read them with For.
	Kept []KeptSettings `cbor:"85,keyasint,omitempty"`
	// PreDeploys is zero unless the group has had a Rollout.PreDeploy.
	PreDeploys PreDeployStatus `cbor:"86,keyasint,omitempty"`
	// WasteResetTime is when the cause of wasted machines may have been fixed. Those rented before no longer count.
	WasteResetTime Time `cbor:"97,keyasint,omitempty" time:"since"`
	// Latency is set once a latency rule has been evaluated. A group has at most one.
	Latency *LatencyStatus `cbor:"87,keyasint,omitempty"`
	// DemandSize is set from when a queue asks for capacity until that has decayed.
	DemandSize *DemandSize `cbor:"88,keyasint,omitempty"`
	// Growth is set while a scale-out is judged, and while its failure limits the rules.
	Growth *Growth `cbor:"114,keyasint,omitempty"`
	// VolumeRights is nil until the group names a volume. A group of an older state may lack it.
	VolumeRights *VolumeRights `cbor:"99,keyasint,omitempty"`
	// Images has a pin for each of the last versions whose image the group has resolved, the newest last.
	Images []ImagePin `cbor:"89,keyasint,omitempty"`
	// ForcedEnds has at most one entry of each kind.
	ForcedEnds []ForcedEnd `cbor:"110,keyasint,omitempty"`
	// Mismatches are where its images cannot run. They are forgotten together with its launch failures.
	Mismatches []Mismatch `cbor:"111,keyasint,omitempty"`
	// VolumeRestoreTime is when one of its volumes was restored last. Instances that failed before had other data.
	VolumeRestoreTime Time `cbor:"112,keyasint,omitempty" time:"since"`
	// Reservation is nil unless the group is exclusive, and has served since it last had the desired capacity 0.
	Reservation *Reservation `cbor:"120,keyasint,omitempty"`
	// Served is nil until the group changes its desired capacity, or runs on hosts.
	Served *Served `cbor:"116,keyasint,omitempty"`
	// FreedPlaces are those that others leave for its launches. No growth takes them.
	FreedPlaces []Reservation `cbor:"108,keyasint,omitempty"`
	// SingleUseStatus may be nil. Read it with Uses.
	SingleUseStatus *SingleUseStatus `cbor:"125,keyasint,omitempty"`
	// LaunchLog is written while the group has a MaxLaunchesPerHour.
	LaunchLog LaunchLog `cbor:"126,keyasint,omitempty"`
	// ListeningDigest is that of the last version of which a port has accepted a connection for the service names.
	ListeningDigest string `cbor:"127,keyasint,omitempty"`
	// AnsweredChecks has an entry for each version in use of which an instance has answered. Read it with Answered.
	AnsweredChecks []AnsweredCheck `cbor:"100,keyasint,omitempty"`
	// SilentReplacement is nil until a silent worker is replaced.
	SilentReplacement *SilentReplacement `cbor:"101,keyasint,omitempty"`
	// FailingInstance is nil until one is found.
	FailingInstance *FailingInstance `cbor:"117,keyasint,omitempty"`
	// ProbeBaseline is nil until the leader has probed a version.
	ProbeBaseline *ProbeBaseline `cbor:"115,keyasint,omitempty"`
	// MemoryNeed is nil until an instance without a memory limit has been measured. Read it with admission.MemoryNeedOf.
	MemoryNeed *MemoryNeed `cbor:"113,keyasint,omitempty"`
	// EarlierNeeds are those of its other last versions, such as a canary or one that was replaced, newest first.
	EarlierNeeds []MemoryNeed `cbor:"104,keyasint,omitempty"`
	// MeasuringSince is when its first growth had been asked for and a machine ran. GrowthMeasured is set once an instance has
	// had readings for MeasurementTime since then. Both begin anew when a peak lapses or a start is starved.
	MeasuringSince Time `cbor:"105,keyasint,omitempty" time:"since"`
	GrowthMeasured bool `cbor:"106,keyasint,omitempty"`
	// SmallEngines are the types of a host group whose engines have less memory than the type says.
	SmallEngines []SmallEngine `cbor:"107,keyasint,omitempty"`
	// StarvedStart is nil once an instance of that version has lasted.
	StarvedStart *StarvedStart `cbor:"109,keyasint,omitempty"`
	// DeclaredPaths is nil until a launch has left a rented host because of its image's volumes.
	DeclaredPaths *DeclaredPaths `cbor:"103,keyasint,omitempty"`
	// Override is set while other bounds hold than those of the settings. Write it with SetSettings.
	Override *Override `cbor:"82,keyasint,omitempty"`
	// TimedPause is set while the group is PAUSED until a time.
	TimedPause *Order `cbor:"83,keyasint,omitempty"`
}

// Maintenance bounds the effect of the service's own replacements (health,
// lifetime, rebalancing, refresh) on a group's capacity, in percent of desired. If
// both are 0, the defaults of 90 and 110 apply. The minimum rounds up and the
// maximum down, but one instance may always be replaced. With a minimum of 100 and
// a maximum above 100, replacements are launched before instances are terminated.
type Maintenance struct {
	MinHealthyPercent int32 `cbor:"1,keyasint,omitempty"`
	MaxHealthyPercent int32 `cbor:"2,keyasint,omitempty"`
}

// DesiredMode determines how desired changes without a request.
type DesiredMode string

const (
	DesiredMaintained DesiredMode = "MAINTAINED" // converge to desired
	DesiredFollows    DesiredMode = "FOLLOWS"    // desired follows what is counted when an activity ends
)

// ConfigurationRef names a configuration in the group's namespace. Version 0
// means the latest; UseDefault the configuration's default version.
type ConfigurationRef struct {
	ID         string `cbor:"1,keyasint,omitempty"`
	Version    int32  `cbor:"2,keyasint,omitempty"`
	UseDefault bool   `cbor:"3,keyasint,omitempty"`
}

// Zone is a place to launch in.
type Zone struct {
	Name    string `cbor:"1,keyasint,omitempty"`
	Network string `cbor:"2,keyasint,omitempty"`
}

// HasZone reports whether the zone is one of the group's.
func (g *GroupSpec) HasZone(name string) bool {
	for _, z := range g.Zones {
		if z.Name == name {
			return true
		}
	}
	return false
}

// ZonePolicy determines how instances are distributed over the zones.
type ZonePolicy string

const (
	ZoneBalanced ZonePolicy = "BALANCED"
	ZonePriority ZonePolicy = "PRIORITY"
)

// CooldownScope determines which requests a cooldown refuses.
type CooldownScope string

const (
	CooldownAlarms CooldownScope = "ALARMS" // simple rules that alarms request
	CooldownAll    CooldownScope = "ALL"    // every new scaling activity except health and deletion
)

// HealthType is a source of health.
type HealthType string

const (
	HealthProvider HealthType = "PROVIDER"
	HealthBalancer HealthType = "BALANCER"
	HealthProbe    HealthType = "PROBE"
)

// HealthCheck configures the health checks of a group's instances.
type HealthCheck struct {
	Types          []HealthType  `cbor:"1,keyasint,omitempty"`
	Probe          *Probe        `cbor:"2,keyasint,omitempty"`
	GracePeriod    time.Duration `cbor:"3,keyasint,omitempty"`
	StormThreshold int32         `cbor:"4,keyasint,omitempty"` // percent of desired
	KeepFailing    bool          `cbor:"5,keyasint,omitempty"` // an instance that fails its requests is only reported
}

// Probe is the service's own check of an instance, by HTTP or by TCP.
type Probe struct {
	HTTPPath           string        `cbor:"1,keyasint,omitempty"` // empty: TCP
	Port               int32         `cbor:"2,keyasint,omitempty"` // 0: the configuration's first port
	Interval           time.Duration `cbor:"3,keyasint,omitempty"`
	Timeout            time.Duration `cbor:"4,keyasint,omitempty"`
	UnhealthyThreshold int32         `cbor:"5,keyasint,omitempty"`
	HealthyThreshold   int32         `cbor:"6,keyasint,omitempty"`
}

// TerminationRule is a filter that selects the instances to remove on scale-in.
type TerminationRule string

const (
	TerminateDefault             TerminationRule = "DEFAULT"
	TerminateOldestInstance      TerminationRule = "OLDEST_INSTANCE"
	TerminateNewestInstance      TerminationRule = "NEWEST_INSTANCE"
	TerminateOldestConfiguration TerminationRule = "OLDEST_CONFIGURATION"
	TerminateLeastBusy           TerminationRule = "LEAST_BUSY"
	TerminateRandomSeeded        TerminationRule = "RANDOM_SEEDED"
	TerminateClosestToNextHour   TerminationRule = "CLOSEST_TO_NEXT_INSTANCE_HOUR"
)

// BalancerRef is a pool of a load balancer with which the group's instances are
// registered.
type BalancerRef struct {
	Provider     string        `cbor:"1,keyasint,omitempty"`
	Pool         string        `cbor:"2,keyasint,omitempty"`
	Port         int32         `cbor:"3,keyasint,omitempty"`
	Weight       int32         `cbor:"4,keyasint,omitempty"`
	DrainTimeout time.Duration `cbor:"5,keyasint,omitempty"`
	Hostnames    []string      `cbor:"6,keyasint,omitempty"` // see NormalHostname; none: the names that no group has
	HealthPath   string        `cbor:"7,keyasint,omitempty"` // "": the pool's
	// SlowStart is the time in which a new instance's share rises to its weight.
	SlowStart time.Duration `cbor:"8,keyasint,omitempty"`
	// Concurrency limits the requests that each node gives an instance at a time. The others wait in the balancer, and
	// get 503 after QueueTimeout, unless that is 0.
	Concurrency  Concurrency   `cbor:"9,keyasint,omitempty"`
	QueueTimeout time.Duration `cbor:"10,keyasint,omitempty"`
	Affinity     Affinity      `cbor:"11,keyasint,omitempty"`
	// RedirectHostnames get status 308 with MainHost.
	RedirectHostnames []string `cbor:"12,keyasint,omitempty"`
	// RequestHeaders gives the program X-Request-Id and X-Request-Start.
	RequestHeaders bool `cbor:"13,keyasint,omitempty"`
	// HealthTimeout is how long the pool's check of an instance may take; 0: the pool's own timeout.
	HealthTimeout time.Duration `cbor:"14,keyasint,omitempty"`
}

// AccessListRef is an access list that contains the addresses of the group's
// instances.
type AccessListRef struct {
	Provider string `cbor:"1,keyasint,omitempty"`
	List     string `cbor:"2,keyasint,omitempty"`
}

// Process is a task that the service performs for a group and that can be
// suspended.
type Process string

const (
	ProcessLaunch           Process = "LAUNCH"
	ProcessTerminate        Process = "TERMINATE"
	ProcessHealthCheck      Process = "HEALTH_CHECK"
	ProcessReplaceUnhealthy Process = "REPLACE_UNHEALTHY"
	ProcessAlarm            Process = "ALARM"
	ProcessScheduled        Process = "SCHEDULED"
	ProcessLoadBalancer     Process = "LOAD_BALANCER"
	ProcessZoneRebalance    Process = "ZONE_REBALANCE"
	ProcessRefresh          Process = "REFRESH"
)

// Protection determines which deletions of the group are refused.
type Protection string

const (
	ProtectionNone      Protection = "NONE"
	ProtectionForceOnly Protection = "FORCE_ONLY"
	ProtectionAll       Protection = "ALL"
)

// Condition is a circumstance of a group that an operator should know.
type Condition struct {
	Type    ConditionType `cbor:"1,keyasint,omitempty"`
	Reason  string        `cbor:"2,keyasint,omitempty"`
	Message note.Note     `cbor:"3,keyasint,omitempty"`
	Time    Time          `cbor:"4,keyasint,omitempty" time:"since"` // when it began to hold
}

// ConditionType names a condition.
type ConditionType string

const (
	ConditionAboveDesired      ConditionType = "ABOVE_DESIRED"
	ConditionBelowDesired      ConditionType = "BELOW_DESIRED"
	ConditionDegraded          ConditionType = "DEGRADED"
	ConditionDependencyMissing ConditionType = "DEPENDENCY_MISSING"
	ConditionHealthStorm       ConditionType = "HEALTH_STORM"
	ConditionLaunchSuspended   ConditionType = "LAUNCH_SUSPENDED"
	ConditionNoCapacity        ConditionType = "NO_CAPACITY" // no host has room
	ConditionNoConfiguration   ConditionType = "NO_CONFIGURATION"
	ConditionNoScaleIn         ConditionType = "NO_SCALE_IN"
	ConditionProviderDown      ConditionType = "PROVIDER_UNREACHABLE"
	ConditionRestored          ConditionType = "RESTORED" // the cluster's state is held
	ConditionWaitingForRemoval ConditionType = "WAITING_FOR_REMOVAL"
	ConditionInstanceOverdue   ConditionType = "INSTANCE_OVERDUE"
	ConditionZoneImbalance     ConditionType = "ZONE_IMBALANCE"
	ConditionWarmPoolShort     ConditionType = "WARM_POOL_SHORT"
	ConditionDeletionWaiting   ConditionType = "DELETION_WAITING"
	ConditionNotRolledOut      ConditionType = "NOT_ROLLED_OUT" // the group launches another version than it names
)

// Backoff delays launches in one zone and of one type after failures.
type Backoff struct {
	Provider string    `cbor:"1,keyasint,omitempty"`
	Zone     string    `cbor:"2,keyasint,omitempty"`
	Type     string    `cbor:"3,keyasint,omitempty"`
	Failures int32     `cbor:"4,keyasint,omitempty"`
	Until    Time      `cbor:"5,keyasint,omitempty" time:"deadline"`
	Error    note.Note `cbor:"6,keyasint,omitempty"`
}

// ConfigurationUse is when a group first used a version of a configuration.
type ConfigurationUse struct {
	Configuration UID   `cbor:"1,keyasint,omitempty"`
	Version       int32 `cbor:"2,keyasint,omitempty"`
	Time          Time  `cbor:"3,keyasint,omitempty" time:"since"`
}
