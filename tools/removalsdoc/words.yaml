# What docs/reference/removals.md calls the constants of package disruption. Actions and holds are in the order of their constants.
# A cause has `when`, which is what a user did, set or saw, and may have `prints`, a part of a message of package note.

actions:
  - constant: Go
    word: go
    meaning: The hold does not count. AS removes the instance, which has its `stopTimeout` to end.
  - constant: Finish
    word: finish
    meaning: >-
      AS takes the instance out of service and sends its stop signal, but lets it
      [finish its task](../scaling/busy.md#an-instance-that-must-go-may-finish). AS kills it once it is idle, or after `maxBusyTime`.
  - constant: Standby
    word: standby
    meaning: AS takes the instance out of service, and removes it when the hold ends.
  - constant: Bounded
    word: bounded
    meaning: >-
      AS waits for the hold to end, but only up to a limit. That is `maxBusyTime` for a busy check, `maxInstanceLifetime` for a
      single-use instance, and 48 hours for a job or a task.
  - constant: Wait
    word: wait
    meaning: AS leaves the instance as it is, and removes it when the hold ends.
  - constant: Skip
    word: skip
    meaning: AS leaves the instance as it is, and goes on without it.

holds:
  - constant: Protection
    word: protected
    meaning: >-
      The instance has a [protection](../applications/instances.md#protection) without an expiry, as after
      `asctl instance protect` without `--for`.
  - constant: Job
    word: job
    meaning: A [job](../applications/jobs.md#in-an-instance) runs in the instance.
  - constant: Task
    word: task
    meaning: >-
      The instance has a protection with an expiry. You set that with `asctl instance protect --for`, or a worker sets it for each task.
  - constant: StaleTask
    word: dead task
    meaning: The protection of a task or a job has not expired yet, but the instance's machine has ended, or its host is lost.
  - constant: SingleUse
    word: single use
    meaning: >-
      The instance belongs to a [single-use group](../scaling/single-use.md) without a busy check, so it may have a task. This hold ends
      if the instance is unhealthy, or if the metric of its queue shows no work.
  - constant: Busy
    word: busy
    meaning: >-
      The instance has a [busy check](../scaling/busy.md), and has not just answered that it is idle. This does not hold an unhealthy
      instance, although that may finish its task.
  - constant: Window
    word: window
    meaning: >-
      The group's [`maintenanceWindow`](../operate/host-maintenance.md#maintenance-window) is closed. A replacement that has begun goes on.

topics:
  - title: Scaling
    causes:
      - constant: ScaleIn
        when: You, a rule or a schedule lower the desired capacity, which starts a scale-in
      - constant: Warmup
        when: A scale-in or `asctl group cancel-refresh` would remove a new instance that is still in its warm-up
      - constant: canaryScaleIn
        when: A scale-in would remove the canary of a deploy
      - constant: Sleep
        when: A group with `scaleToZero` is about to sleep
        prints: had no request for {idle_time}
      - constant: GiveWay
        when: Another launch [needs the instance's room](../setup/hosts.md#who-gives-way), or its host is short of memory
        prints: it is above its group's floor
      - constant: Rebalance
        when: You run `asctl group rebalance`
        prints: asked to rebalance the zones
      - constant: ZoneRebalance
        when: A group with `zoneRebalance` moves an instance to another zone
        prints: the zones are not even
    notes: |
      The row of `scaleToZero` decides whether the group goes to sleep. An ordinary scale-in then removes its instances.

      A scale-in stops waiting for a busy check that has failed for 5 minutes, and takes such an instance first.

  - title: Deploys and age
    causes:
      - constant: Deploy
        when: A deploy replaces the old instances, or a rollback replaces the new ones in waves
        prints: refresh {id} replaces it
      - constant: Rollback
        when: >-
          A deploy fails, or you cancel it or roll it back, so AS removes its canaries and the instances that it is still launching
        prints: canaries and launches of other versions leave
      - constant: Age
        when: The instance reaches its `maxInstanceLifetime`
        prints: older than max_instance_lifetime
    notes: |
      A deploy may start its canary beside an old instance that is held. In a single-use group, the second row also covers all
      instances of the version that is rolled back.

  - title: Health
    causes:
      - constant: Health
        when: The instance is unhealthy, or its host is lost
      - constant: keptHealth
        when: The same happens in a group with `keepProtectedUnhealthy`
        prints: the group keeps protected instances even if they are unhealthy
      - constant: OptionalRepair
        when: >-
          An unhealthy instance recovers while its replacement launches, or it would have to leave first only because
          `maxHealthyPercent` leaves too little room for the replacement
      - constant: Silence
        when: >-
          The instance [fails its requests while the others work](../applications/health.md#an-instance-that-fails-alone), or a busy
          check with `replaceSilent` has failed for 5 minutes
        prints: its busy check has failed for {duration}
    notes: |
      AS never waits for an unhealthy instance to be idle. After a failed health check or launch, the instance may finish
      [only while it answers busy](../scaling/busy.md#after-a-failed-health-check).

  - title: Commands that remove instances
    causes:
      - constant: Request
        when: You run `asctl instance remove`
      - constant: deadline
        when: You run `asctl instance remove --within` for the instance, or for the rented host on which it runs
        prints: be gone within {duration}
      - constant: Deletion
        when: You run `asctl group delete --force`
        prints: the group is deleted
      - constant: CarefulDeletion
        when: You delete a group with `--unless-protected-task`, or through `asctl apply --remove-orphans`
      - constant: NodeEnd
        when: You stop `asserver --dev`, which deletes its groups
      - constant: force
        when: >-
          You give `--force` to `asctl instance remove` or `asctl host drain`, or `--skip-hooks` to a deletion, or the time of
          `--within` has passed
    notes: |
      With `--within`, a job holds its instance only until the instance has to be drained. An instance that may finish is killed at the
      deadline, or when the drain of its host is forced. If it has no busy check, it is not killed earlier.

      With `--unless-protected-task` or `--remove-orphans`, *skip* means that AS refuses the whole deletion.

  - title: Hosts
    causes:
      - constant: Drain
        when: You run `asctl host drain`, with or without `--for-reboot`
        prints: host {host} is drained
      - constant: Reboot
        when: You run `asctl host drain --for-reboot`, and the instance cannot leave the host, so the reboot will stop it
      - constant: GiveBack
        when: A [host group](../guide/elastic-hosts.md#scale-in) no longer needs a rented host
        prints: giving back {n} needless host(s)
      - constant: hostRemoval
        when: You lower the `maxSize` of a host group, or delete it with `--force`, so it forces the drain of a rented host
    notes: |
      Before a reboot, the limits of *bounded* count from the start of the drain. In a drain that a host group forces, they count from
      the drain's deadline.

      A host group keeps a host that it no longer needs while the host itself, or any instance on it, has a hold.

  - title: Volumes
    causes:
      - constant: WriterStop
        when: A backup with the method `stop`, or `asctl volume move`, has to stop an instance that writes the volume
      - constant: Restore
        when: You run `asctl volume restore`, or such a backup or move has passed the row above and now stops the instance
    notes: |
      In the first row, *skip* means that AS refuses the backup or the move.

  - title: Launches that do not complete
    causes:
      - constant: Relocation
        when: The host of a launch stops responding, and AS could start the instance again on another host
      - constant: UnconfirmedStart
        when: The `launchTimeout` passes, and the provider has not confirmed the start, although the machine may be running
        prints: not done within launch_timeout
      - constant: UnseenStart
        when: The `launchTimeout` of a replacement passes, and AS only waits for the provider to show that its machine still runs
        prints: not done within launch_timeout
    notes: |
      Such a machine may have taken a task already. The limit of *bounded* counts from its launch.

unlisted:
  Cleanup: It takes only instances without work, so a user has nothing to keep.
