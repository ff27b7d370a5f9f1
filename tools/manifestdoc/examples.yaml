kind: Configuration
metadata: {name: web}
spec:
  provider: containers
  image: registry.example.com/shop:1.4
  imagePullSecret: registry
  command: [gunicorn, shop.wsgi]
  args: [--workers, "4"]
  env: {LOG_LEVEL: info}
  secretEnv: {DATABASE_URL: shop-db}
  files:
    - {path: /etc/shop.conf, content: "currency = EUR"}
    - {path: /etc/shop.key, secret: shop-key, mode: "0400"}
  cpuMillis: 500m
  memoryMib: 512Mi
  ports: [8080]
  stopTimeout: 10s
  hostSelector: {disk: ssd}
  providerConfig: {init: true}
---
kind: Configuration
metadata: {name: machine}
spec:
  provider: cloud
  image: debian-13
  instanceTypes:
    - {type: medium, weight: 1}
  disks:
    - {sizeGib: 40, type: ssd}
  bandwidthMbps: 100
  userData: "#cloud-config\npackages: [docker.io]"
---
kind: Group
metadata: {name: web, labels: {team: shop}}
spec:
  minSize: 2
  maxSize: 20
  desiredCapacity: 4
  desiredMode: MAINTAINED
  configuration: {name: web, version: 1}
  zones:
    - {zone: a}
    - {zone: b}
  zonePolicy: BALANCED
  zoneRebalance: "ON"
  rebalanceDelay: 15m
  placement: PACK
  antiAffinity: HOST
  balancers:
    - provider: edge
      pool: web
      port: 8080
      weight: 2
      hostnames: [shop.example.com]
      redirectHostnames: [www.shop.example.com]
      healthPath: /up
      healthTimeout: 3s
      drainTimeout: 1m
      slowStart: 30s
      concurrency: 4
      queueTimeout: 10s
      affinity: INSTANCE
      requestHeaders: true
  accessLists:
    - {provider: files, list: db}
  healthCheck:
    types: [PROVIDER, PROBE]
    probe: {http: /up, port: 8080, interval: 5s, timeout: 2s, unhealthyThreshold: 2, healthyThreshold: 2}
    gracePeriod: 30s
    stormThreshold: 30
    keepFailing: true
  launchTimeout: 2h
  launchFailureLimit: 5
  minUptime: 5s
  defaultCooldown: 2m
  cooldownScope: ALL
  defaultWarmup: 1m
  terminationPolicies: [OLDEST_CONFIGURATION, LEAST_BUSY]
  attachedLast: true
  maintenance: {minHealthyPercent: 100, maxHealthyPercent: 125}
  maxInstanceLifetime: 7d
  maintenanceWindow: {cron: "0 3 * * *", timeZone: Europe/Berlin, duration: 2h}
  memoryReservationMib: 256Mi
  rollout:
    onChange: REFRESH
    canaries: 2
    checkpoints: [25, 50]
    checkpointDelay: 2m
    requireApproval: true
    bakeTime: 5m
    maxErrorPercent: 2
    maxLatencyFactor: 1.5
    watch: [proxy]
    probePath: /login
    autoRollback: false
    preDeploy:
      command: [./manage.py, migrate]
      timeout: 10m
      ownCommand: false
      eachChange: false
      # These fields are for the jobs of tasks or hooks.
      inInstance: false
      user: ""
      workingDir: ""
      env: {}
      secretEnv: {}
  scaleToZero: {idleTime: 30m, holdTimeout: 1m, quietPaths: [/up]}
  propagatedLabels: [team]
  deletionProtection: FORCE_ONLY
---
kind: Group
metadata: {name: workers}
spec:
  maxSize: 10
  configuration: machine
  zones:
    - {zone: a, network: private}
  paused: true
  warmPool: {size: 2, mode: STOPPED, reuse: true}
  healthCheck:
    types: [PROBE]
    probe: {tcp: true, port: 22}
  newInstancesProtected: true
  keepProtectedUnhealthy: true
  replaceUnknown: false
  suspendedProcesses: [ZONE_REBALANCE]
  hooks:
    - {name: register, transition: LAUNCHING}
---
kind: Group
metadata: {name: mailers}
spec:
  maxSize: 10
  configuration: web
  busyCheck: {http: /busy, port: 8080, maxBusyTime: 6h, replaceSilent: true}
---
kind: Group
metadata: {name: encoders}
spec:
  maxSize: 10
  configuration: web
  busyCheck: {command: [test, -e, /tmp/busy]}
---
kind: Group
metadata: {name: runners}
spec:
  maxSize: 10
  configuration: machine
  busyCheck: {metric: busy}
  singleUse: true
  maxLaunchesPerHour: 60
---
kind: Group
metadata: {name: singleton}
spec:
  maxSize: 1
  configuration: web
  exclusive: true
  failover: true
  allowJobs: true
  sharedVolumes: [uploads]
  serviceNames: [db]
  maxConnections: 97
  backup:
    method: dump
    try: false
    mayShrink: true
    cron: "30 2 * * *"
    timeZone: Europe/Berlin
    keep: {hours: 48, daily: 14, weekly: 8, monthly: 12}
    dump: [sqlite3, /data/app.db, .dump]
    restore: [sqlite3, -bail, /data/app.db]
    dumpPath: /data
---
kind: Group
metadata: {name: hosts}
spec:
  maxSize: 5
  configuration: machine
  hostGroup:
    provider: containers
    labels: {disk: ssd}
    reserved: {cpuMillis: 200m, memoryMib: 512Mi}
    spare: {cpuMillis: 500m, memoryMib: 1Gi}
    scaleInAfter: 30m
    allowPublicAddress: true
    namespaces: [default, shop]
---
kind: Rule
metadata: {name: add-half, group: web}
spec:
  enabled: true
  simple:
    adjustmentType: PERCENT_CHANGE_IN_CAPACITY
    adjustment: 50
    minAdjustmentMagnitude: 2
    rounding: NEAREST
    cooldown: 3m
---
kind: Rule
metadata: {name: by-steps, group: web}
spec:
  step:
    adjustmentType: PERCENT_CHANGE_IN_CAPACITY
    minAdjustmentMagnitude: 1
    steps:
      - {lowerBound: 0, upperBound: 10, adjustment: 20}
      - {lowerBound: 10, adjustment: 50}
    warmup: 2m
---
kind: Rule
metadata: {name: cpu, group: web}
spec:
  targetTracking:
    metric: {source: provider, name: cpu_utilization, statistic: AVERAGE}
    target: 80
    ceiling: 100
    predictive: true
    headroom: 5
    timeZone: Europe/Berlin
    period: 10s
    scaleInWindow: 5m
    disableScaleIn: false
  fromQueue: false
  spare: 1
  maxScaleIn: {percent: 10, window: 5m}
  whenBlind: {policy: FALLBACK, capacity: 6, after: 2m}
---
kind: Rule
metadata: {name: threads, group: web}
spec:
  targetTracking:
    metric: {source: prom, query: avg(busy_threads), namespace: "", dimensions: {}}
    target: 6
---
kind: Rule
metadata: {name: busiest, group: web}
spec:
  targetTracking:
    target: 70
    metric:
      formula: "max(cpu, lag * 10)"
      inputs: {cpu: {source: provider, name: cpu_utilization}, lag: {name: lag}}
---
kind: Rule
metadata: {name: unless-busy, group: web}
spec:
  load:
    perInstance: 20
    metric:
      formula: "db > 80 ? 0 : jobs"
      inputs:
        jobs: {source: prom, query: sum(jobs_waiting)}
        db: {group: singleton, source: provider, name: cpu_utilization, statistic: AVERAGE}
---
kind: Rule
metadata: {name: fast, group: web}
spec:
  latency: {objective: 300ms, percentile: 90, headroom: 5, timeZone: Europe/Berlin}
  mode: OBSERVE
---
kind: Rule
metadata: {name: backlog, group: workers}
spec:
  load:
    metric: {source: prom, query: sum(jobs_waiting)}
    perInstance: 100
    period: 5s
    scaleInWindow: 10m
    idleAfter: 15m
    failed: sum(jobs_failed_total)
    ended: sum(jobs_ended_total)
  maxScaleIn: {count: 2}
---
kind: Rule
metadata: {name: office-hours, group: web}
spec:
  window: {cron: 0 8 * * 1-5, timeZone: Europe/Berlin, duration: 10h, capacity: 6}
---
kind: AlarmTask
metadata: {name: memory, group: web}
spec:
  metric: {source: provider, name: memory_utilization, statistic: MAXIMUM}
  comparison: GREATER_THAN
  threshold: 85
  period: 2m
  evaluationPeriods: 5
  datapointsToAlarm: 3
  rules: [by-steps]
  failsRefresh: true
  enabled: true
---
kind: ScheduledTask
metadata: {name: season, group: web}
spec:
  cron: 0 7 * * 1-5
  timeZone: Europe/Berlin
  startTime: 2044-11-01T12:00:00Z
  runAtStart: true
  endTime: 2045-01-01T00:00:00Z
  launchWindow: 30m
  capacity: {minSize: 4, desiredCapacity: 6, maxSize: 30}
  enabled: true
---
kind: ScheduledTask
metadata: {name: launch-day, group: web}
spec:
  startTime: 2045-03-01T08:00:00Z
  rule: add-half
---
kind: ScheduledTask
metadata: {name: cleanup, group: web}
spec:
  cron: "@daily"
  job: {command: [./manage.py, clearsessions], timeout: 20m}
---
kind: LifecycleHook
metadata: {name: save-logs, group: web}
spec:
  transition: TERMINATING
  heartbeatTimeout: 2m
  defaultResult: CONTINUE
  notificationTarget: ops
  metadata: bucket=logs
---
kind: LifecycleHook
metadata: {name: warm-cache, group: web}
spec:
  transition: LAUNCHING
  job:
    inInstance: true
    command: [./warm-cache]
    timeout: 5m
    user: app
    workingDir: /srv
    env: {PAGES: "100"}
    secretEnv: {CACHE_KEY: shop-key}
  optionalInRepair: true
---
kind: LifecycleHook
metadata: {name: deregister, group: web}
spec:
  transition: TERMINATING
  causes: [UNHEALTHY, FINISHED]
  jobGroup: mailers
  job: {command: [/deregister.sh]}
---
kind: MetricSource
metadata: {name: queue}
spec:
  redis:
    url: redis://redis:6379/0
    passwordSecret: redis-password
---
kind: MetricSource
metadata: {name: managed}
spec:
  redis:
    urlSecret: source-url
  external: true
---
kind: MetricSource
metadata: {name: jobs}
spec:
  sql:
    driver: postgres
    dsnSecret: jobs-dsn
    query: select count(*) from jobs
    timeout: 10s
---
kind: MetricSource
metadata: {name: rabbit}
spec:
  httpJson:
    url: http://rabbitmq:15672/api/queues/%2f/jobs
    jq: .messages
    basicAuthSecret: source-login
    headers: {User-Agent: as}
    timeout: 10s
---
kind: MetricSource
metadata: {name: forge}
spec:
  httpJson:
    urlSecret: source-url
    jq: .total_count
    bearerTokenSecret: source-token
---
kind: MetricSource
metadata: {name: monitoring}
spec:
  prometheus:
    url: http://prometheus:9090
    basicAuthSecret: source-login
    headers: {X-Scope-OrgID: shop}
    timeout: 10s
---
kind: MetricSource
metadata: {name: mimir}
spec:
  prometheus:
    urlSecret: source-url
    bearerTokenSecret: source-token
---
kind: NotificationTarget
metadata: {name: ops}
spec:
  webhook:
    url: https://ops.example.com/events
    secret: whsec_cmVwbGFjZSB0aGlzIHdpdGggeW91ciBvd24h
    timeout: 5s
  enabled: true
---
kind: NotificationTarget
metadata: {name: team}
spec:
  webhook:
    urlSecret: team-url
    signingSecret: team-signing
    format: SLACK
  findings: ERROR
  allNamespaces: true
---
kind: NotificationTarget
metadata: {name: mail}
spec:
  mail:
    server: smtp://mail.example.com:587
    user: alerts
    passwordSecret: smtp
    from: alerts@example.com
    to: [ops@example.com]
    caCert: "-----BEGIN CERTIFICATE-----..."
  findings: WARNING
---
kind: NotificationTarget
metadata: {name: alive}
spec:
  webhook:
    url: https://ops.example.com/alive
  heartbeat: 1m
---
kind: Notification
metadata: {name: trouble, group: web}
spec:
  target: ops
  eventTypes: [LAUNCH_FAILED, CONDITION_RAISED]
  enabled: true
