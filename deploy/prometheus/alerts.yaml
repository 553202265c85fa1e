# Alert rules for belfry. The annotation "runbook" names the section of the manual
# that says what to do. The job of the nodes is named belfry; the label "cluster"
# tells several clusters apart and may be missing. Adjust thresholds to your platform.
groups:
  - name: belfry
    rules:
      - alert: BelfryNodeDown
        expr: up{job="belfry"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook: docs/operations/alerts.md#belfrynodedown

      # Service discovery drops the targets of nodes that are gone. The range remembers their
      # cluster, and the last line takes over when there has been no target at all for as long.
      - alert: BelfryClusterDown
        expr: |
          group by (cluster) (last_over_time(up{job="belfry"}[1h])) unless group by (cluster) (up{job="belfry"} == 1)
            or group(absent_over_time(up{job="belfry"}[1h]))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "no node answers: nothing is accepted or delivered"
          runbook: docs/operations/alerts.md#belfryclusterdown

      - alert: BelfryMemberMissing
        expr: max by (cluster) (belfry_cluster_members{live="false"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the leader does not hear from {{ $value }} of the cluster's nodes"
          runbook: docs/operations/alerts.md#belfrymembermissing

      - alert: BelfryNoLeader
        expr: sum by (cluster, group) (belfry_raft_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the Raft group {{ $labels.group }} has no leader: nothing can be {{ if eq $labels.group \"config\" }}configured{{ else }}accepted or delivered{{ end }}"
          runbook: docs/operations/alerts.md#belfrynoleader

      - alert: BelfryEventsRefused
        expr: sum by (instance) (rate(belfry_disk_refused_total[5m])) > 0 or sum by (instance) (rate(belfry_publish_events_total{outcome=~"refused|unknown|rejected|conflict"}[5m])) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not accept {{ $value | humanize }} events or requests a second: see belfry health --all-accounts"
          runbook: docs/operations/alerts.md#belfryeventsrefused

      # A rejected event is lost, so one is enough. It wakes nobody, because any key that posts can cause it.
      - alert: BelfryEventsRefused
        expr: sum by (instance) (rate(belfry_publish_events_total{outcome=~"rejected|conflict"}[5m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects {{ $value | humanize }} events a second: see belfry health --all-accounts"
          runbook: docs/operations/alerts.md#belfryeventsrefused

      - alert: BelfryLimitReached
        expr: avg_over_time(belfry_limit_reached{limit!="connections"}[5m]) > 0.5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is held back by its limit: {{ $labels.limit }}"
          runbook: docs/operations/alerts.md#belfrylimitreached

      - alert: BelfryConnectionsClosedEarly
        expr: avg_over_time(belfry_limit_reached{limit="connections"}[5m]) > 0.5
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} has more webhook hosts than it can keep connections to"
          runbook: docs/operations/alerts.md#belfryconnectionsclosedearly

      - alert: BelfryDiskNearlyFull
        expr: belfry_disk_free_bytes < 2 * belfry_disk_reserve_bytes
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left and refuses events soon"
          runbook: docs/operations/alerts.md#belfrydisknearlyfull

      # A process without descriptors cannot count them, and may miss scrapes: hence the second line.
      - alert: BelfryFileDescriptorsLow
        expr: |
          process_open_fds{job="belfry"} > 0.9 * process_max_fds
            or max_over_time(belfry_file_descriptors_exhausted[5m]) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running out of file descriptors, without which its deliveries wait"
          runbook: docs/operations/alerts.md#belfryfiledescriptorslow

      - alert: BelfryLogLinesDropped
        expr: increase(belfry_log_lines_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops log lines, because its standard error is not read"
          runbook: docs/operations/alerts.md#belfryloglinesdropped

      - alert: BelfryWebhooksFailing
        expr: |
          sum by (cluster) (rate(belfry_dispatch_attempts_total{outcome!="ok"}[5m]))
            > 0.5 * sum by (cluster) (rate(belfry_dispatch_attempts_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "more than half of the requests to webhooks fail"
          runbook: docs/operations/alerts.md#belfrywebhooksfailing

      - alert: BelfryEgressProxyDown
        expr: belfry_webhook_proxy_down == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use its egress proxy, so its deliveries wait"
          runbook: docs/operations/alerts.md#belfryegressproxydown

      - alert: BelfryDeliveriesLate
        expr: max by (cluster) (belfry_outbox_oldest_pending_seconds) > 3600
        for: 5m
        labels: {severity: info}
        annotations:
          summary: "a delivery has been pending for {{ $value | humanizeDuration }}"
          runbook: docs/operations/alerts.md#belfrydeliverieslate

      - alert: BelfryDeadLettersFillingUp
        expr: max by (cluster) (belfry_outbox_dead_letter_limit_ratio) >= 0.5
        labels: {severity: warning}
        annotations:
          summary: "dead letters use {{ $value | humanizePercentage }} of their room: `belfry health --all-accounts` names the endpoint to repair, disable or discard"
          runbook: docs/operations/alerts.md#belfrydeadlettersfillingup

      - alert: BelfryHistoryNotCopied
        expr: belfry_history_uncopied_bytes > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of history that no other node has"
          runbook: docs/operations/alerts.md#belfryhistorynotcopied

      - alert: BelfryArchiveBehind
        expr: belfry_archive_lag_seconds > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "history on {{ $labels.instance }} has been waiting to be archived for {{ $value | humanizeDuration }}"
          runbook: docs/operations/alerts.md#belfryarchivebehind

      # The second line is for a loss before the first scrape of a process.
      - alert: BelfryArchiveIncomplete
        expr: |
          increase(belfry_archive_missed_records_total[1h]) > 0
            or belfry_archive_missed_records_total > 0 and time() - process_start_time_seconds < 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has removed history before it was archived"
          runbook: docs/operations/alerts.md#belfryarchiveincomplete

      # Only nodes with --backup-to have these metrics. Before the first good backup, its time is 0.
      # The range bridges restarts, and the minimum keeps a short interval above the age of a scrape.
      - alert: BelfryBackupTooOld
        expr: time() - max by (cluster) (last_over_time(belfry_backup_last_success_timestamp_seconds[15m])) > clamp_min(max by (cluster) (last_over_time(belfry_backup_interval_seconds[15m])), 900)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ if gt $value 1e9 }}no scheduled backup has succeeded yet{{ else }}the last good backup is {{ $value | humanizeDuration }} old{{ end }}"
          runbook: docs/operations/alerts.md#belfrybackuptooold

      - alert: BelfryCertificateExpires
        expr: belfry_certificate_end_timestamp_seconds - time() < 14 * 86400
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the {{ $labels.use }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/operations/alerts.md#belfrycertificateexpires

      # The wait is for a change that is rolled out one node at a time.
      - alert: BelfrySettingsDiffer
        expr: max by (cluster, setting) (belfry_setting_differs) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the nodes have different values of --{{ $labels.setting }}: see belfry cluster nodes"
          runbook: docs/operations/alerts.md#belfrysettingsdiffer

      - alert: BelfryClockOff
        expr: abs(belfry_cluster_clock_ahead_seconds) > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}"
          runbook: docs/operations/alerts.md#belfryclockoff
