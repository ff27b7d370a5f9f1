package autoscaling

import "github.com/asctl/as/internal/autoscaling/note"

// Event is one committed occurrence. Events are numbered in the order of their
// commits.
type Event struct {
	Index     uint64        `cbor:"1,keyasint,omitempty"` // given by the state, from 1, without gaps
	Time      Time          `cbor:"2,keyasint,omitempty" time:"history"`
	Type      EventType     `cbor:"3,keyasint,omitempty"`
	Namespace string        `cbor:"4,keyasint,omitempty"`
	GroupID   string        `cbor:"5,keyasint,omitempty"`
	Group     UID           `cbor:"6,keyasint,omitempty"`
	Instance  InstanceID    `cbor:"7,keyasint,omitempty"`
	Activity  ActivityID    `cbor:"8,keyasint,omitempty"`
	Subject   string        `cbor:"9,keyasint,omitempty"`  // id of the rule, task, alarm or node concerned
	State     InstanceState `cbor:"10,keyasint,omitempty"` // of INSTANCE_STATE
	Step      Step          `cbor:"11,keyasint,omitempty"` // of INSTANCE_STEP
	Message   note.Note     `cbor:"12,keyasint,omitempty"`
	Details   Details       `cbor:"13,keyasint,omitempty" text:"lines"`
	Principal string        `cbor:"14,keyasint,omitempty"` // the caller whose request caused it; empty: unknown or none
}

// EventType is the kind of an event. New types are added; existing names never
// change.
type EventType string

const (
	EventNamespaceCreated     EventType = "NAMESPACE_CREATED"
	EventNamespaceUpdated     EventType = "NAMESPACE_UPDATED"
	EventNamespaceDeleted     EventType = "NAMESPACE_DELETED"
	EventConfigurationCreated EventType = "CONFIGURATION_CREATED"
	EventConfigurationUpdated EventType = "CONFIGURATION_UPDATED"
	EventConfigurationDeleted EventType = "CONFIGURATION_DELETED"
	EventMetricSourceUpdated  EventType = "METRIC_SOURCE_UPDATED"
	EventSecretUpdated        EventType = "SECRET_UPDATED"
	EventGroupCreated         EventType = "GROUP_CREATED"
	EventGroupUpdated         EventType = "GROUP_UPDATED"
	EventGroupPaused          EventType = "GROUP_PAUSED"
	EventGroupResumed         EventType = "GROUP_RESUMED"
	EventGroupDeleting        EventType = "GROUP_DELETING"
	EventGroupDeleted         EventType = "GROUP_DELETED"
	EventProcessesSuspended   EventType = "PROCESSES_SUSPENDED"
	EventProcessesResumed     EventType = "PROCESSES_RESUMED"
	EventDesiredChanged       EventType = "DESIRED_CHANGED"
	EventConditionRaised      EventType = "CONDITION_RAISED"
	EventConditionCleared     EventType = "CONDITION_CLEARED"
	EventRuleCreated          EventType = "RULE_CREATED"
	EventRuleUpdated          EventType = "RULE_UPDATED"
	EventRuleDeleted          EventType = "RULE_DELETED"
	EventAlarmCreated         EventType = "ALARM_TASK_CREATED"
	EventAlarmUpdated         EventType = "ALARM_TASK_UPDATED"
	EventAlarmDeleted         EventType = "ALARM_TASK_DELETED"
	EventAlarmState           EventType = "ALARM_STATE_CHANGED"
	EventTaskCreated          EventType = "SCHEDULED_TASK_CREATED"
	EventTaskUpdated          EventType = "SCHEDULED_TASK_UPDATED"
	EventTaskDeleted          EventType = "SCHEDULED_TASK_DELETED"
	EventTaskRun              EventType = "SCHEDULED_TASK_RUN"
	EventTriggerFired         EventType = "TRIGGER_FIRED"    // step 1 of the workflow: a request arrived
	EventRequestRefused       EventType = "REQUEST_REFUSED"  // step 2: it was refused
	EventActivityStarted      EventType = "ACTIVITY_STARTED" // steps 3 and 4: it was accepted
	EventInstanceState        EventType = "INSTANCE_STATE"   // step 5: a transition
	EventInstanceStep         EventType = "INSTANCE_STEP"    // step 5: a finished sub-step
	EventInstanceHealth       EventType = "INSTANCE_HEALTH"  // healthy or unhealthy, with the reason
	EventInstanceProtection   EventType = "INSTANCE_PROTECTION"
	EventActivityEnded        EventType = "ACTIVITY_ENDED"   // step 6
	EventCooldownStarted      EventType = "COOLDOWN_STARTED" // step 6
	EventLaunchFailed         EventType = "LAUNCH_FAILED"
	EventMachineAdopted       EventType = "MACHINE_ADOPTED"
	EventMachineLost          EventType = "MACHINE_LOST"
	EventOrphanFound          EventType = "ORPHAN_FOUND"
	EventMachinesForgotten    EventType = "MACHINES_FORGOTTEN"
	EventOrphanRemoved        EventType = "ORPHAN_REMOVED"
	EventHookCreated          EventType = "LIFECYCLE_HOOK_CREATED"
	EventHookUpdated          EventType = "LIFECYCLE_HOOK_UPDATED"
	EventHookDeleted          EventType = "LIFECYCLE_HOOK_DELETED"
	EventHookWaiting          EventType = "LIFECYCLE_ACTION_OPENED"    // the notice, with the token and deadline
	EventHookHeartbeat        EventType = "LIFECYCLE_ACTION_HEARTBEAT" // its deadline moved
	EventHookEnded            EventType = "LIFECYCLE_ACTION_ENDED"     // result and its source
	EventTargetCreated        EventType = "NOTIFICATION_TARGET_CREATED"
	EventTargetUpdated        EventType = "NOTIFICATION_TARGET_UPDATED"
	EventTargetDeleted        EventType = "NOTIFICATION_TARGET_DELETED"
	EventNotificationCreated  EventType = "NOTIFICATION_CREATED"
	EventNotificationUpdated  EventType = "NOTIFICATION_UPDATED"
	EventNotificationDeleted  EventType = "NOTIFICATION_DELETED"
	EventNotificationDead     EventType = "NOTIFICATION_DEAD_LETTERED"
	EventNotificationTest     EventType = "NOTIFICATION_TEST"
	EventMachineReleased      EventType = "MACHINE_RELEASED"
	EventRebalanceStarted     EventType = "REBALANCE_REQUESTED"
	EventRefreshChanged       EventType = "REFRESH_CHANGED"
	EventJobStarted           EventType = "JOB_STARTED"
	EventJobEnded             EventType = "JOB_ENDED"
	EventLeaderElected        EventType = "LEADER_ELECTED"
	EventNodeChanged          EventType = "NODE_CHANGED"
	EventHostChanged          EventType = "HOST_CHANGED" // a request about it
	EventDriftRepaired        EventType = "DRIFT_REPAIRED"
	EventReconcileRequested   EventType = "RECONCILE_REQUESTED"
	EventStateRestored        EventType = "STATE_RESTORED"
	EventRestoreConfirmed     EventType = "RESTORE_CONFIRMED"
	EventTimeSet              EventType = "TIME_SET" // its time may be earlier than the previous event's
)
