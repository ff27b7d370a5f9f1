# Alert rules for Prometheus. "asctl doctor" has the details of most of them, and what to do.
groups:
  - name: as-cluster
    rules:
      - alert: ASNoLeader
        expr: sum by (job) (autoscaling_cluster_leader) == 0 or absent(autoscaling_cluster_leader)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No node leads the cluster
          description: Nothing is changed, scaled or replaced. Instances and load balancers go on as they are.
      - alert: ASNodeDown
        expr: up{job="as"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} does not respond
          description: The cluster serves while a majority of its nodes does.
      - alert: ASNodeNotReady
        expr: autoscaling_cluster_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} is not ready
          description: "Its page /readyz?verbose has the reason."
      - alert: ASDiskFails
        expr: increase(autoscaling_cluster_disk_failures_total[10m]) + increase(autoscaling_cluster_mutes_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} cannot write its data reliably
      - alert: ASStateDiffers
        expr: autoscaling_cluster_state_differs == 1
        labels: {severity: critical}
        annotations:
          summary: The state of node {{ $labels.instance }} differs from that of the others
      - alert: ASCommitsSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(autoscaling_cluster_commit_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Changes take {{ $value | humanizeDuration }} to be written
          description: The disks of the nodes or the network between them are slow.
      - alert: ASCertificateExpires
        expr: autoscaling_server_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: The certificate of node {{ $labels.instance }} ends in {{ $value | humanizeDuration }}
      - alert: ASBackupFails
        expr: increase(autoscaling_backup_failures_total[1h]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} cannot write its snapshots of the state
          description: This alert does not cover the backups of volumes.
      - alert: ASVolumeBackupOverdue
        expr: autoscaling_volume_backup_overdue == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Volume {{ $labels.namespace }}/{{ $labels.volume }} has missed its backup
      - alert: ASVolumeBackupDoesNotRestore
        expr: autoscaling_volume_backup_trial_failed == 1 or autoscaling_volume_backup_trial_age_seconds > 9 * 86400
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The backups of volume {{ $labels.namespace }}/{{ $labels.volume }} are not known to restore

  - name: as-groups
    rules:
      - alert: ASGroupBelowMinimum
        expr: autoscaling_group_in_service < autoscaling_group_min
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Group {{ $labels.namespace }}/{{ $labels.group }} has only {{ $value }} instances in service
          description: "To see why: asctl -n {{ $labels.namespace }} explain group {{ $labels.group }}"
      - alert: ASRequestsFail
        expr: >-
          (sum by (job, pool) (increase(autoscaling_balancer_requests_total{outcome=~"5xx|no_target|rejected|failed"}[2m])) >= 5)
          / sum by (job, pool) (increase(autoscaling_balancer_requests_total[2m])) >= 0.1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to pool {{ $labels.pool }} fail"
          description: "To see the group and the cause: asctl doctor -A"
      - alert: ASGroupAtMaximum
        expr: autoscaling_group_desired == autoscaling_group_max and autoscaling_group_max > autoscaling_group_min
        for: 1h
        labels: {severity: info}
        annotations:
          summary: Group {{ $labels.namespace }}/{{ $labels.group }} cannot grow any more
      - alert: ASInstancesOverdue
        expr: sum by (job, state) (autoscaling_instances_overdue) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} instances are in the state {{ $labels.state }} for too long"
      - alert: ASNotificationsLost
        expr: increase(autoscaling_notifications_dead_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: Notifications were given up after many attempts
          description: "They are kept for a while: asctl notification-target dead-letters TARGET"
