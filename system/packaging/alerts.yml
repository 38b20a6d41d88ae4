# Made by `quern alerts`. Do not edit.
groups:
  - name: quern
    rules:
      - alert: QuernGroupStopped
        expr: 'max by (job) (quern_problem{code="group_stopped"} * on (job, instance) quern_catalogue_reachable) > 0 or max by (job) (quern_catalogue_reachable) == 0 or absent(quern_catalogue_reachable)'
        for: 30s
        labels:
          severity: critical
          problem: group_stopped
        annotations:
          summary: Queues are unavailable because a group has lost its majority
          description: '`quern cluster status` names it. The runbook is group_stopped in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernDiskFull
        expr: 'quern_problem{code="disk_full"} > 0'
        for: 0s
        labels:
          severity: critical
          problem: disk_full
        annotations:
          summary: A disk is full, and sends are refused
          description: '`quern cluster status` names it. The runbook is disk_full in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernNodeSilent
        expr: 'max by (job) (quern_problem{code="node_silent"}) > 0'
        for: 2m
        labels:
          severity: warning
          problem: node_silent
        annotations:
          summary: A node does not answer
          description: '`quern cluster status` names it. The runbook is node_silent in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernDiskStuck
        expr: 'quern_problem{code="disk_stuck"} > 0'
        for: 1m
        labels:
          severity: warning
          problem: disk_stuck
        annotations:
          summary: A disk completes no writes, so its node does not count toward a majority
          description: '`quern cluster status` names it. The runbook is disk_stuck in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernReplicasMissing
        expr: 'max by (job) (quern_problem{code="replicas_missing"}) > 0'
        for: 15m
        labels:
          severity: warning
          problem: replicas_missing
        annotations:
          summary: A group is missing replicas, and none are being created
          description: '`quern cluster status` names it. The runbook is replicas_missing in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernDataDamaged
        expr: 'quern_problem{code="data_damaged"} > 0'
        for: 0s
        labels:
          severity: warning
          problem: data_damaged
        annotations:
          summary: A node has damage that no peer could repair
          description: '`quern cluster status` names it. The runbook is data_damaged in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernRestoreUnfinished
        expr: 'max by (job) (quern_problem{code="restore_unfinished"}) > 0'
        for: 1h
        labels:
          severity: warning
          problem: restore_unfinished
        annotations:
          summary: A restore is unfinished, and its queues are closed
          description: '`quern cluster status` names it. The runbook is restore_unfinished in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernDiskSlow
        expr: 'quern_problem{code="disk_slow"} > 0'
        for: 5m
        labels:
          severity: warning
          problem: disk_slow
        annotations:
          summary: A disk takes more than 100 ms to sync
          description: '`quern cluster status` names it. The runbook is disk_slow in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernDiskFilling
        expr: 'quern_problem{code="disk_filling"} > 0'
        for: 5m
        labels:
          severity: warning
          problem: disk_filling
        annotations:
          summary: A disk will be full within six hours, or is low on space
          description: '`quern cluster status` names it. The runbook is disk_filling in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernClockOff
        expr: 'quern_problem{code="clock_off"} > 0'
        for: 5m
        labels:
          severity: warning
          problem: clock_off
        annotations:
          summary: A clock is off by more than half of what is allowed
          description: '`quern cluster status` names it. The runbook is clock_off in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernClocksJumped
        expr: 'max by (job) (quern_problem{code="clocks_jumped"}) > 0'
        for: 0s
        labels:
          severity: warning
          problem: clocks_jumped
        annotations:
          summary: A majority of the clocks has jumped
          description: '`quern cluster status` names it. The runbook is clocks_jumped in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernCertificateEnds
        expr: 'quern_problem{code="certificate_ends"} > 0'
        for: 0s
        labels:
          severity: warning
          problem: certificate_ends
        annotations:
          summary: A certificate is due for renewal
          description: '`quern cluster status` names it. The runbook is certificate_ends in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernVersionsMixed
        expr: 'count by (job) (count by (job, version) (quern_build_info)) > 1'
        for: 1d
        labels:
          severity: warning
          problem: versions_mixed
        annotations:
          summary: The nodes run different versions
          description: '`quern cluster status` names it. The runbook is versions_mixed in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernBackupOld
        expr: 'max by (job) (quern_problem{code="backup_old"}) > 0'
        for: 0s
        labels:
          severity: warning
          problem: backup_old
        annotations:
          summary: No backup has completed for twice the planned interval
          description: '`quern cluster status` names it. The runbook is backup_old in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernSendsRefused
        expr: 'quern_problem{code="sends_refused"} > 0'
        for: 1m
        labels:
          severity: warning
          problem: sends_refused
        annotations:
          summary: A queue is full, and refuses sends
          description: '`quern cluster status` names it. The runbook is sends_refused in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernTopicFilling
        expr: 'quern_problem{code="topic_filling"} > 0'
        for: 1m
        labels:
          severity: warning
          problem: topic_filling
        annotations:
          summary: A topic is near its backlog limit, or refuses publishes
          description: '`quern cluster status` names it. The runbook is topic_filling in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernSubscriptionStuck
        expr: 'quern_problem{code="subscription_stuck"} > 0'
        for: 5m
        labels:
          severity: warning
          problem: subscription_stuck
        annotations:
          summary: Messages of a topic cannot reach a subscribed queue
          description: '`quern cluster status` names it. The runbook is subscription_stuck in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernMessagesExpired
        expr: 'quern_problem{code="messages_expired"} > 0'
        for: 0s
        labels:
          severity: warning
          problem: messages_expired
        annotations:
          summary: Messages reached the end of their retention without being received
          description: '`quern cluster status` names it. The runbook is messages_expired in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernMessagesStuck
        expr: 'quern_problem{code="messages_stuck"} > 0'
        for: 5m
        labels:
          severity: warning
          problem: messages_stuck
        annotations:
          summary: Dead letters or redriven messages cannot reach their queue
          description: '`quern cluster status` names it. The runbook is messages_stuck in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernDeadLetters
        expr: 'quern_problem{code="dead_letters"} > 0 and on (job) sum by (job) (increase(quern_messages_total{event="dead"}[1h])) > 0'
        for: 5m
        labels:
          severity: warning
          problem: dead_letters
        annotations:
          summary: A queue holds dead letters, and some came in the last hour
          description: '`quern cluster status` names it. The runbook is dead_letters in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernQueueWaits
        expr: 'quern_problem{code="queue_waits"} > 0'
        for: 0s
        labels:
          severity: warning
          problem: queue_waits
        annotations:
          summary: Messages are ready, but no consumer is receiving them
          description: '`quern cluster status` names it. The runbook is queue_waits in /usr/share/doc/quern/docs/runbooks.md.'
      - alert: QuernLateDeletes
        expr: 'quern_problem{code="late_deletes"} > 0'
        for: 0s
        labels:
          severity: warning
          problem: late_deletes
        annotations:
          summary: Consumers delete messages too late, so these are processed again
          description: '`quern cluster status` names it. The runbook is late_deletes in /usr/share/doc/quern/docs/runbooks.md.'
