# Prometheus alert rules for lanes. There is no rule for `up`, because switching a register off is not a fault.
groups:
  - name: lanemesh
    rules:
      - alert: LaneStopped
        expr: lanemesh_mode{mode="stopped"} == 1
        labels:
          severity: critical
        annotations:
          summary: Lane {{ $labels.lane }} cannot sell. Its screen says why.
      - alert: LaneCannotCommit
        expr: lanemesh_mode{mode=~"partial|offline"} == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: Lane {{ $labels.lane }} is selling without a quorum, so gift cards and refunds are limited.
      - alert: LaneUnreachable
        expr: lanemesh_peers{state="unreachable"} > 0
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: Lane {{ $labels.lane }} cannot reach a lane that was not shut down.
      - alert: OutageRefusals
        expr: increase(lanemesh_commands_total{outcome="outage"}[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: Lane {{ $labels.lane }} refused a customer, or needed a manager, because of an outage.
      - alert: HeadOfficeBehind
        expr: lanemesh_sync_lag_seconds > 45 and lanemesh_sync_lag_sales > 0
        labels:
          severity: warning
        annotations:
          summary: Lane {{ $labels.lane }} has sales that are not reaching head office.
      - alert: SlowScans
        expr: histogram_quantile(0.99, rate(lanemesh_scan_duration_seconds_bucket[5m])) > 0.25
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: Lane {{ $labels.lane }} takes more than 250 ms for some scans.
      - alert: FrequentElections
        expr: changes(lanemesh_raft_term[10m]) > 8
        labels:
          severity: warning
        annotations:
          summary: Lane {{ $labels.lane }} sees the leader change often. Check the network and the disks.
      - alert: PartFailing
        expr: lanemesh_fault == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: Lane {{ $labels.lane }} has a problem with its {{ $labels.part }}.
      - alert: BackupOverdue
        expr: lanemesh_backup_overdue == 1
        labels:
          severity: warning
        annotations:
          summary: Lane {{ $labels.lane }} knows of no backup from the last three days.
