// The JSON forms of the API's messages. Every field may be absent.
export type { ActivityJson as Activity } from "../gen/autoscaling/v1/activity_pb";
export type { AlarmTaskJson as AlarmTask } from "../gen/autoscaling/v1/alarm_task_pb";
export type {
  BackupJson as Backup,
  BackupStatusJson as BackupStatus,
  RestoreVolumesResponseJson as Restores,
} from "../gen/autoscaling/v1/backup_pb";
export type { ClusterStatusJson as Cluster } from "../gen/autoscaling/v1/cluster_pb";
export type { ConditionJson as Condition } from "../gen/autoscaling/v1/condition_pb";
export type { ConfigurationJson as Configuration } from "../gen/autoscaling/v1/configuration_pb";
export type {
  ExplanationJson as Explanation,
  FindingJson as Finding,
  StatementJson as Statement,
} from "../gen/autoscaling/v1/decision_pb";
export type { EventJson as Event, QueryEventsResponseJson as Events } from "../gen/autoscaling/v1/event_pb";
export type { GroupJson as Group } from "../gen/autoscaling/v1/group_pb";
export type { HostJson as Host } from "../gen/autoscaling/v1/host_pb";
export type { InstanceJson as Instance } from "../gen/autoscaling/v1/instance_pb";
export type { JobJson as Job } from "../gen/autoscaling/v1/job_pb";
export type { LifecycleHookJson as Hook } from "../gen/autoscaling/v1/lifecycle_hook_pb";
export type { MetricJson as Metric, QueryMetricsResponseJson as Points } from "../gen/autoscaling/v1/metric_pb";
export type { MetricSourceJson as MetricSource } from "../gen/autoscaling/v1/metric_source_pb";
export type { PermissionJson as Permission } from "../gen/autoscaling/v1/permission_pb";
export type {
  QueryRequestsResponseJson as RecentRequests,
  RecentRequestJson as RecentRequest,
} from "../gen/autoscaling/v1/request_pb";
export type { RefreshJson as Refresh } from "../gen/autoscaling/v1/rollout_pb";
export type { RuleJson as Rule } from "../gen/autoscaling/v1/rule_pb";
export type { ScheduledTaskJson as ScheduledTask } from "../gen/autoscaling/v1/scheduled_task_pb";
export type { CallerJson as Caller } from "../gen/autoscaling/v1/token_pb";
export type { ListVolumesResponseJson as VolumeList, VolumeJson as Volume } from "../gen/autoscaling/v1/volume_pb";
