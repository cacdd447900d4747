# Alerts for a StrataKV cluster. List this file under `rule_files` in your Prometheus configuration.
# Each alert has a summary and a recommended action. Adjust the thresholds to your workload.
groups:
  - name: stratakv-latency
    rules:
      # P99 command latency, used by the alerts below and available for your own.
      - record: instance_type:tikv_grpc_msg_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (instance, type, le) (rate(tikv_grpc_msg_duration_seconds_bucket[5m])))

      - alert: StrataKVCommandsSlow
        # Excludes commands that are expected to be slow: lock waits and range scans.
        expr: instance_type:tikv_grpc_msg_duration_seconds:p99_5m{type=~"(raw|kv)_(get|put|batch_get|prewrite|commit)"} > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "P99 latency of {{ $labels.type }} is {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          action: >-
            The "Write latency" row of the Grafana dashboard shows the slow stage. If no stage is slow, the process is CPU-bound:
            open the Profiles page of the StrataKV dashboard for the time when it started.

      - alert: StrataKVEventLoopBusy
        expr: stratakv_event_loop_delay_seconds > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Event loop delay on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          action: >-
            The main thread is saturated. Check the store's CPU profile. Add stores, or move other processes off the machine.

      - alert: StrataKVTimestampsSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(pd_server_handle_tso_duration_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "P99 TSO latency is {{ $value | humanizeDuration }}, which slows all transactions"
          action: >-
            PD at {{ $labels.instance }} is short of CPU, or its disk is slow. Run it on a machine without a busy store.

  - name: stratakv-availability
    rules:
      - alert: StrataKVNoPlacementDriver
        expr: absent(pd_cluster_status{type="region_count"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "PD has no leader: transactions cannot start"
          action: >-
            Restart PD. With several members, a majority must be running: check `stratakv pd members`. If clients work, Prometheus
            cannot reach PD's metrics port. If the members will not return, follow docs/guides/recovery.md#pd-is-lost.

      - alert: StrataKVQuorumLost
        expr: stratakv_cluster_problem{type="quorum-lost"} > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Regions have lost their quorum and are unavailable"
          action: >-
            `stratakv pd status` lists the unreachable stores. Restart them. If they will not return, follow
            docs/guides/recovery.md#a-majority-of-stores-is-lost.

      - alert: StrataKVStoreDown
        expr: pd_cluster_status{type=~"store_(disconnected|down)_count"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} stores are disconnected or down"
          action: >-
            `stratakv pd status` lists the stores. Check the end of their logs and restart them. If a machine is permanently lost, delete its
            store, so that its replicas are rebuilt elsewhere.

      - alert: StrataKVReplicasMissing
        # A cluster of one or two stores cannot have three replicas, so it does not trigger this alert.
        expr: pd_regions_status{type="miss-peer-region-count"} > 0 and on (instance) pd_cluster_status{type="store_up_count"} >= 3
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} regions have been missing a replica for 15 minutes"
          action: >-
            `stratakv pd status` shows what blocks the repair: usually a full store, or location labels that no store satisfies.

      - alert: StrataKVCommandsFailing
        expr: >-
          sum by (instance) (rate(tikv_grpc_msg_fail_total[5m]))
          / sum by (instance) (rate(tikv_grpc_msg_duration_seconds_count[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the commands on {{ $labels.instance }} are failing"
          action: >-
            The panels "Failed commands" and "Rejected by Raft" show the commands and reasons. The store log has the errors.

  - name: stratakv-disk
    rules:
      - alert: StrataKVDiskNearlyFull
        expr: tikv_store_size_bytes{type="available"} / ignoring (type) tikv_store_size_bytes{type="capacity"} < 0.1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
          action: >-
            Below storage.reserve-space the store rejects writes. Free up or enlarge the disk, or add a store; replicas are then rebalanced
            automatically.

      - alert: StrataKVDiskSlow
        expr: tikv_raftstore_slow_score >= 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Disk I/O on {{ $labels.instance }} often takes over 500 ms (slow score {{ $value }})"
          action: >-
            Check for other processes that use the disk, and for errors in the kernel log. Use `stratakv drain` to evict the store's leaders meanwhile.

      - alert: StrataKVLogSyncSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(raft_engine_sync_log_duration_seconds_bucket[5m]))) > 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "P99 Raft log sync on {{ $labels.instance }} takes {{ $value | humanizeDuration }}"
          action: >-
            Put the Raft log on a faster disk (raft-engine.dir), or move other I/O off this one.

      - alert: StrataKVWritesThrottled
        expr: tikv_scheduler_throttle_flow > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Writes on {{ $labels.instance }} are throttled to {{ $value | humanize1024 }}B/s"
          action: >-
            Compaction has been behind for 10 minutes. /flow-control on the status port shows the cause. Reduce the write load, use a faster disk, or add stores.

      - alert: StrataKVWritesRejected
        expr: increase(tikv_scheduler_too_busy_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is rejecting writes with ServerIsBusy ({{ $labels.type }})"
          action: >-
            Clients retry automatically, at higher latency. If only one store is busy, look for a hotspot in the dashboard's Key Visualizer. Otherwise
            add stores.

  - name: stratakv-transactions
    rules:
      - alert: StrataKVLongTransaction
        expr: tikv_resolved_ts_min_resolved_ts_gap_millis > 600000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A transaction on {{ $labels.instance }} has held its locks for over 10 minutes"
          action: >-
            Stale reads and change feeds lag until it ends. `stratakv locks` shows the lock holders. Make the application commit sooner.

      - alert: StrataKVResolvedTsStalled
        expr: stratakv_cluster_problem{type="resolved-ts-stalled"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The resolved timestamp is stalled: stale reads, change feeds and followed backups lag"
          action: >-
            `stratakv pd status` names the stores. Follow docs/guides/recovery.md#the-resolved-timestamp-is-stalled.

      - alert: StrataKVGcBlocked
        expr: stratakv_cluster_problem{type="gc-blocked"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "GC is blocked, so old versions accumulate"
          action: >-
            `stratakv pd status` shows what blocks it. Follow docs/guides/recovery.md#gc-is-blocked.

      - alert: StrataKVBackupBehind
        expr: stratakv_cluster_problem{type="backup-behind"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A followed backup has stopped, lags or lacks a keyspace"
          action: >-
            `stratakv pd status` names the backup. Follow docs/guides/recovery.md#a-followed-backup-is-behind.

      - alert: StrataKVGcAbandoned
        expr: stratakv_cluster_problem{type="gc-abandoned"} > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "TiDB manages GC but is not running, so old versions accumulate"
          action: >-
            Start TiDB, or resume built-in GC. Follow docs/guides/recovery.md#tidb-has-left-gc-behind.

      - alert: StrataKVClockOffset
        expr: stratakv_pd_clock_offset_seconds > 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Timestamps are ahead of the PD leader's wall clock"
          action: >-
            Check the clocks of all PD members. Follow docs/guides/recovery.md#timestamps-are-ahead-of-the-clock.

      - alert: StrataKVManyLockWaits
        expr: tikv_lock_manager_wait_table_status{type="txns"} > 100
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} transactions on {{ $labels.instance }} are waiting for locks"
          action: >-
            `stratakv locks` shows the keys and their holders. Lock contended keys last, or split a hot key into several.

      - alert: StrataKVDeadlocks
        expr: rate(tikv_lock_manager_error_counter{type="deadlock"}[5m]) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Transactions deadlock frequently"
          action: >-
            `stratakv locks` shows recent deadlocks with their keys. Make all transactions lock keys in the same order.

      - alert: StrataKVCertificateExpires
        expr: stratakv_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 30 days"
          action: >-
            Replace the files. Follow docs/guides/tls.md#rotate-certificates.
