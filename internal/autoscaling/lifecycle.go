package autoscaling

// Row describes one state of the lifecycle.
type Row struct {
	State InstanceState
	Phase Phase
	Is    Attributes
	// Meaning describes an instance in the state.
	Meaning string
	// Steps are the sub-steps of the state, in order. Those without work are
	// skipped. ALLOW occurs twice: the address is added before the start if the
	// provider knows it by then, and otherwise after it.
	Steps []Step
	// Owner moves the instance on, Next describes how, and Deadline when this must
	// have happened and what follows otherwise. All are empty in final states.
	// Resting states have no deadline.
	Owner    string
	Next     string
	Deadline string
	// Exits are all transitions out of the state, the most common first.
	Exits []Exit
	// AWS, Huawei and Alibaba are the names of the state in these services; empty
	// if they have none.
	AWS, Huawei, Alibaba string
}

// Attributes are the sets that a state belongs to or not. Every row states all of
// them.
type Attributes struct {
	Counted        Attribute // towards desired
	Launching      Attribute // on the way to IN_SERVICE
	LeavingForGood Attribute // on the way to TERMINATED
	Resting        Attribute // without a deadline or a next step
}

// Attribute is yes or no. The zero value means that the row does not state it.
type Attribute uint8

const (
	no Attribute = iota + 1
	yes
)

// Exit is a transition out of a state.
type Exit struct {
	To InstanceState
	// Auto transitions follow from the sub-steps: these are done, fail or are
	// late. All others are requested.
	Auto bool
	When string
}

// Phase is a part of an instance's life.
type Phase string

const (
	Joining  Phase = "joining"
	Serving  Phase = "serving"
	Resting  Phase = "standing by"
	Parting  Phase = "leaving alive"
	Dying    Phase = "leaving for good"
	WarmPool Phase = "warm pool"
)

// Owners of states.
const (
	byScheduler = "the scheduler"
	byProvider  = "the scheduler, through the compute provider, access lists and load balancers"
	byBalancers = "the scheduler, through the load balancers"
	byHooks     = "the programs behind the hooks"
	byAnyone    = "people, rules and health checks"
	byPeople    = "people"
)

// Lifecycle is the table that governs every change of an instance's state, in
// order of life: the possible transitions, the work in each state, its owner and its
// deadline. CanBecome, the steps, the invariants, the picture and the page in docs
// are derived from it.
var Lifecycle = [...]Row{
	{
		State: Initial, Phase: Joining,
		Is:       Attributes{Counted: yes, Launching: yes, LeavingForGood: no, Resting: no},
		Meaning:  "the launch is recorded but has not begun; its machine does not exist yet, or is about to be attached",
		Owner:    byScheduler,
		Next:     "the launch begins as soon as no backoff, suspended process or capacity limit prevents it",
		Deadline: "launch_timeout after it was recorded; then the launch fails",
		Exits: []Exit{
			{To: Pending, Auto: true, When: "the launch begins"},
			{To: Terminated, When: "cancelled: removed, desired lowered, or the group deleted"},
			{To: Terminated, Auto: true, When: "not begun within launch_timeout"},
		},
		Huawei: "Initial",
	},
	{
		State: Pending, Phase: Joining,
		Is:       Attributes{Counted: yes, Launching: yes, LeavingForGood: no, Resting: no},
		Meaning:  "the machine is being created and started, or stopped for a backup and started again",
		Steps:    []Step{StepDrain, StepHooks, StepPark, StepBackup, StepCreate, StepAllow, StepStart, StepAllow},
		Owner:    byProvider,
		Next:     "the machine is created (or an attached one accepted), added to the access lists and started",
		Deadline: "launch_timeout after the state was entered, or after the stop for a backup; then the launch fails",
		Exits: []Exit{
			{To: PendingWait, Auto: true, When: "the machine runs, and launch hooks hold the instance"},
			{To: PendingProceed, Auto: true, When: "the machine runs, and no launch hook holds the instance"},
			{To: TerminatingProceed, Auto: true, When: "the launch fails, the machine ends, or the deadline passes"},
			{To: Terminating, When: "removed, desired lowered, or the group deleted"},
			{To: TerminatingWait, Auto: true, When: "the launch fails, and a terminate hook has a job or keeps the instance"},
		},
		AWS: "Pending", Huawei: "Adding to AS group (add the instance)", Alibaba: "Pending",
	},
	{
		State: PendingWait, Phase: Joining,
		Is:       Attributes{Counted: yes, Launching: yes, LeavingForGood: no, Resting: no},
		Meaning:  "launch hooks hold the instance; all open together, each with its own token and deadline",
		Steps:    []Step{StepHooks},
		Owner:    byHooks,
		Next:     "the program behind each hook completes it with CONTINUE or ABANDON",
		Deadline: "the earliest deadline of a hook, which heartbeats extend; then the hook's default_result applies",
		Exits: []Exit{
			{To: PendingProceed, When: "the last hook is completed with CONTINUE"},
			{To: PendingProceed, Auto: true, When: "the deadline of the last hook passes, and its default_result is CONTINUE"},
			{To: TerminatingProceed, When: "a hook is completed with ABANDON"},
			{To: TerminatingProceed, Auto: true, When: "the deadline of a hook passes, and its default_result is ABANDON"},
			{To: TerminatingProceed, Auto: true, When: "the machine ends"},
			{To: TerminatingProceed, When: "removed, desired lowered, or the group deleted"},
			{To: TerminatingWait, Auto: true, When: "the launch ends, and a terminate hook has a job or keeps the instance"},
		},
		AWS: "Pending:Wait", Huawei: "Wait (Adding to AS group)", Alibaba: "Pending:Wait",
	},
	{
		State: PendingProceed, Phase: Joining,
		Is:      Attributes{Counted: yes, Launching: yes, LeavingForGood: no, Resting: no},
		Meaning: "the instance is entering traffic",
		Steps:   []Step{StepRegister, StepCheck},
		Owner:   byBalancers,
		Next:    "the instance is registered with the load balancers and passes its health checks",
		Deadline: "launch_timeout after PENDING, or after this state if it follows a wait, standby or ROLLBACK; " +
			"then the launch fails",
		Exits: []Exit{
			{To: InService, Auto: true, When: "registered and healthy"},
			{To: Parking, Auto: true, When: "it was launched for the warm pool, and is ready"},
			{To: Terminating, Auto: true, When: "the machine ends, or the deadline passes"},
			{To: Terminating, When: "removed, desired lowered, or the group deleted"},
		},
		AWS: "Pending:Proceed", Huawei: "Adding to AS group (associate with the listener)", Alibaba: "Pending",
	},
	{
		State: InService, Phase: Serving,
		Is:      Attributes{Counted: yes, Launching: no, LeavingForGood: no, Resting: yes},
		Meaning: "the instance serves traffic, and its health is checked",
		Owner:   byAnyone,
		Next:    "none: the instance stays until it is removed, moved or found unhealthy",
		Exits: []Exit{
			{To: Terminating, When: "removed, scaled in, replaced, or the group deleted"},
			{To: EnteringStandby, When: "put on standby"},
			{To: Parking, When: "scaled in, and the warm pool reuses it"},
			{To: Detaching, When: "detached"},
			{To: Pending, When: "stopped for a backup: only then does PENDING have the steps DRAIN, HOOKS, PARK and BACKUP"},
		},
		AWS: "InService", Huawei: "Enabled", Alibaba: "InService / Protected",
	},
	{
		State: EnteringStandby, Phase: Resting,
		Is:       Attributes{Counted: no, Launching: no, LeavingForGood: no, Resting: no},
		Meaning:  "the instance is leaving traffic temporarily",
		Steps:    []Step{StepDrain},
		Owner:    byBalancers,
		Next:     "the instance is drained and deregistered",
		Deadline: "the longest drain_timeout plus 30 s for the load balancer; then the instance goes on regardless",
		Exits: []Exit{
			{To: Standby, Auto: true, When: "deregistered, or the deadline passes"},
			{To: Terminating, When: "removed, or the group deleted"},
		},
		AWS: "EnteringStandby", Huawei: "ENTERING_STANDBY", Alibaba: "Standby",
	},
	{
		State: Standby, Phase: Resting,
		Is:      Attributes{Counted: no, Launching: no, LeavingForGood: no, Resting: yes},
		Meaning: "the instance gets no traffic; it is neither replaced if unhealthy nor chosen for scale-in",
		Owner:   byPeople,
		Next:    "none: the instance stays until it is put back into service, detached or removed",
		Exits: []Exit{
			{To: PendingProceed, When: "put back into service"},
			{To: Terminating, When: "removed, or the group deleted"},
			{To: Detaching, When: "detached"},
		},
		AWS: "Standby", Huawei: "STANDBY", Alibaba: "Standby",
	},
	{
		State: Detaching, Phase: Parting,
		Is:      Attributes{Counted: no, Launching: no, LeavingForGood: no, Resting: no},
		Meaning: "the instance is leaving the group, and its machine lives on",
		Steps:   []Step{StepDrain, StepHooks, StepRevoke, StepRelease},
		Owner:   byProvider,
		Next: "the instance is drained, held by terminate hooks if requested, and removed from the access lists; " +
			"its machine loses the cluster's tag",
		Deadline: "per sub-step: drain_timeout, the hooks' deadlines, otherwise 120 s; then the next one begins, " +
			"or the same is repeated and reported as overdue",
		Exits: []Exit{
			{To: Detached, Auto: true, When: "released"},
		},
		AWS: "Detaching", Huawei: "Removing (delete = no)", Alibaba: "Removing",
	},
	{
		State: Detached, Phase: Parting,
		Is:      Attributes{Counted: no, Launching: no, LeavingForGood: no, Resting: no},
		Meaning: "the machine lives on outside the group, and can be attached again; the state is final",
		AWS:     "Detached",
	},
	{
		State: Terminating, Phase: Dying,
		Is:      Attributes{Counted: no, Launching: no, LeavingForGood: yes, Resting: no},
		Meaning: "the instance is leaving traffic, and will be deleted",
		Steps:   []Step{StepDrain},
		Owner:   byBalancers,
		Next:    "the instance gets no new traffic, is drained and deregistered",
		Deadline: "the longest drain_timeout plus 30 s for the load balancer; " +
			"then the instance goes on, unless it is a rented host",
		Exits: []Exit{
			{To: TerminatingWait, Auto: true, When: "deregistered or the deadline passes, and terminate hooks hold the instance"},
			{To: TerminatingProceed, Auto: true, When: "deregistered or the deadline passes, and no terminate hook holds the instance"},
		},
		AWS: "Terminating", Huawei: "Removing from AS group (disassociate from the listener)", Alibaba: "Removing",
	},
	{
		State: TerminatingWait, Phase: Dying,
		Is:       Attributes{Counted: no, Launching: no, LeavingForGood: yes, Resting: no},
		Meaning:  "terminate hooks hold the instance; all open together, each with its own token and deadline",
		Steps:    []Step{StepHooks},
		Owner:    byHooks,
		Next:     "the program behind each hook completes it with CONTINUE, ABANDON or ROLLBACK",
		Deadline: "the earliest deadline of a hook, which heartbeats extend; then the hook's default_result applies",
		Exits: []Exit{
			{To: TerminatingProceed, When: "the last hook is completed with CONTINUE"},
			{To: TerminatingProceed, When: "a hook is completed with ABANDON"},
			{To: TerminatingProceed, Auto: true, When: "the deadline of the last hook passes, or that of any hook with the default_result ABANDON"},
			{To: TerminatingProceed, Auto: true, When: "the machine ends"},
			{To: TerminatingProceed, When: "the group is deleted with skip_hooks"},
			{To: PendingProceed, When: "a hook is completed with ROLLBACK"},
		},
		AWS: "Terminating:Wait", Huawei: "Wait (Removing from AS group)", Alibaba: "Removing:Wait",
	},
	{
		State: TerminatingProceed, Phase: Dying,
		Is:       Attributes{Counted: no, Launching: no, LeavingForGood: yes, Resting: no},
		Meaning:  "the machine is being deleted, or only released if it was attached and not entrusted to the service",
		Steps:    []Step{StepStop, StepRevoke, StepDelete, StepRelease},
		Owner:    byProvider,
		Next:     "the machine is stopped, removed from the access lists and deleted; or only removed from the lists and released",
		Deadline: "per sub-step: stop_timeout plus 60 s, otherwise 120 s; then it is repeated and reported as overdue",
		Exits: []Exit{
			{To: Terminated, Auto: true, When: "the machine is deleted"},
			{To: Detached, Auto: true, When: "the machine was attached and not entrusted, and is released"},
		},
		AWS: "Terminating:Proceed", Huawei: "Removing from AS group (remove the instance)", Alibaba: "Removing",
	},
	{
		State: Terminated, Phase: Dying,
		Is:      Attributes{Counted: no, Launching: no, LeavingForGood: no, Resting: no},
		Meaning: "the instance has ended and has no machine; the state is final",
		AWS:     "Terminated", Huawei: "Removed",
	},
	{
		State: Warmed, Phase: WarmPool,
		Is:      Attributes{Counted: no, Launching: no, LeavingForGood: no, Resting: yes},
		Meaning: "the instance is in the warm pool: its machine is parked, and it does not count towards desired",
		Owner:   byAnyone,
		Next:    "none: the instance stays until the group needs capacity, and is then resumed",
		Exits: []Exit{
			{To: Pending, When: "the group launches capacity: the machine is resumed"},
			{To: Terminating, Auto: true, When: "the machine ends"},
			{To: Terminating, When: "removed, no longer of use to the pool, or the group deleted"},
		},
		AWS: "Warmed:*", Huawei: "warm pool", Alibaba: "Stopped",
	},
	{
		State: Parking, Phase: WarmPool,
		Is:      Attributes{Counted: no, Launching: no, LeavingForGood: no, Resting: no},
		Meaning: "the instance is entering the warm pool",
		Steps:   []Step{StepDrain, StepPark, StepRevoke},
		Owner:   byProvider,
		Next:    "the instance is drained if it has served, its machine is parked, and its address leaves the access lists",
		Deadline: "per sub-step: drain_timeout plus 30 s, then it goes on; stop_timeout plus 60 s to park and 120 s for the " +
			"access lists, then it is terminated",
		Exits: []Exit{
			{To: Warmed, Auto: true, When: "the machine is parked"},
			{To: Terminating, Auto: true, When: "the machine ends or cannot be parked, or the deadline passes"},
			{To: Terminating, When: "removed, no longer of use to the pool, or the group deleted"},
		},
		AWS: "Warmed:Pending",
	},
}
