# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      - {series: 'autoscaling_cluster_leader{job="as", instance="n1"}', values: "1 1 1 0 0 0 0 0 0 0"}
      - {series: 'autoscaling_cluster_leader{job="as", instance="n2"}', values: "0 0 0 0 0 0 0 1 1 1"}
    alert_rule_test:
      - {eval_time: 1m, alertname: ASNoLeader}
      - eval_time: 2m30s
        alertname: ASNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: as}
            exp_annotations:
              summary: No node leads the cluster
              description: Nothing is changed, scaled or replaced. Instances and load balancers go on as they are.
      - {eval_time: 4m, alertname: ASNoLeader}
  - interval: 1m
    input_series:
      - {series: 'autoscaling_group_in_service{job="as", namespace="default", group="web"}', values: "2x5 1x20"}
      - {series: 'autoscaling_group_min{job="as", namespace="default", group="web"}', values: "2x25"}
    alert_rule_test:
      - {eval_time: 10m, alertname: ASGroupBelowMinimum}
      - eval_time: 20m
        alertname: ASGroupBelowMinimum
        exp_alerts:
          - exp_labels: {severity: critical, job: as, namespace: default, group: web}
            exp_annotations:
              summary: Group default/web has only 1 instances in service
              description: "To see why: asctl -n default explain group web"
  - interval: 30s
    input_series:
      - {series: 'autoscaling_balancer_requests_total{job="as", pool="web", outcome="2xx"}', values: "0+20x30"}
      - {series: 'autoscaling_balancer_requests_total{job="as", pool="web", outcome="5xx"}', values: "0x10 0+10x20"}
      - {series: 'autoscaling_balancer_requests_total{job="as", pool="web", outcome="no_target"}', values: "0x10 0+10x20"}
    alert_rule_test:
      - {eval_time: 7m, alertname: ASRequestsFail}
      - eval_time: 12m
        alertname: ASRequestsFail
        exp_alerts:
          - exp_labels: {severity: critical, job: as, pool: web}
            exp_annotations:
              summary: 50% of the requests to pool web fail
              description: "To see the group and the cause: asctl doctor -A"
  - interval: 1m
    input_series:
      - {series: 'autoscaling_volume_backup_trial_failed{job="as", namespace="shop", volume="data"}', values: "0x15 1x20"}
      - {series: 'autoscaling_volume_backup_trial_age_seconds{job="as", namespace="shop", volume="data"}', values: "604800+60x35"}
    alert_rule_test:
      - {eval_time: 15m, alertname: ASVolumeBackupDoesNotRestore}
      - eval_time: 30m
        alertname: ASVolumeBackupDoesNotRestore
        exp_alerts:
          - exp_labels: {severity: critical, job: as, namespace: shop, volume: data}
            exp_annotations:
              summary: The backups of volume shop/data are not known to restore
