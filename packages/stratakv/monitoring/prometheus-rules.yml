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

      # PD decides what is a problem: docs/guides/health.md lists the types. Do not repeat its checks in this file.
      - alert: StrataKVCriticalProblem
        expr: stratakv_cluster_problem{severity="critical"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cluster has the critical problem {{ $labels.type }}"
          action: >-
            `stratakv doctor --pd` names the nodes, and says what to do.

      - alert: StrataKVProblem
        expr: stratakv_cluster_problem{severity="warning"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The cluster has the problem {{ $labels.type }}"
          action: >-
            `stratakv doctor --pd` names the nodes, and says what to do.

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
      - alert: StrataKVLogSyncSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(raft_engine_sync_log_duration_seconds_bucket[5m]))) > 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "P99 Raft log sync on {{ $labels.instance }} takes {{ $value | humanizeDuration }}"
          action: >-
            Put the Raft log on a faster disk (raft-engine.dir), or move other I/O off this one.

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
