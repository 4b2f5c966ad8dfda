# Alerting rules for Brusio. docs/operating/monitoring.md explains them.
groups:
  - name: brusio
    rules:
      - alert: BrusioClusterDown
        expr: max by (job) (up{job=~"brusio.*"}) == 0 or on () absent(brusio_keyspace_served)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot scrape any Brusio node.
          description: Start the nodes, or check the network and the token that Prometheus uses.
      - alert: BrusioNodeDown
        expr: up{job=~"brusio.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Prometheus cannot scrape the node at {{ $labels.instance }}.
          description: Start the node, or remove it from the cluster and from the scrape targets.
      - alert: BrusioNodeRestarting
        expr: changes(process_start_time_seconds{job=~"brusio.*"}[1h]) > 1
        labels: {severity: warning}
        annotations:
          summary: The node at {{ $labels.instance }} has restarted more than once within an hour.
          description: Look for a crash report in its log, and for an out-of-memory kill in the kernel's log.
      - alert: BrusioRequestMemoryShort
        expr: increase(brusio_request_memory_waits_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Large requests keep waiting for memory on the node at {{ $labels.instance }}.
          description: Give the node more memory, or make the clients read and write large values in parts.
      - alert: BrusioRedisClientsRefused
        expr: increase(brusio_redis_rejected_connections_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The node at {{ $labels.instance }} refuses Redis connections.
          description: Its log names the limit that is reached. Raise that limit, or close idle connections.
      - alert: BrusioKeyspaceUnavailable
        expr: brusio_keyspace_served == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Some keys of keyspace {{ $labels.keyspace }} are unavailable.
          description: Run `brusio nodes` to see which nodes are missing.
      - alert: BrusioWritesBlocked
        expr: max by (job, cause, nodes, keyspace) (brusio_problem) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Writes fail or stay tentative: {{ $labels.cause }} {{ $labels.nodes }} {{ $labels.keyspace }}"
          description: Run `brusio nodes`, which explains the cause and names the next command.
      - alert: BrusioHalted
        expr: brusio_halted == 1
        labels: {severity: critical}
        annotations:
          summary: The cluster has halted, because a data directory was rolled back.
          description: Run `brusio nodes`, and choose the data to keep with `brusio resolve-rollback`.
      - alert: BrusioSingleCopy
        expr: brusio_keyspace_single_copy == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Writes to keyspace {{ $labels.keyspace }} are acknowledged with only one complete copy.
          description: End any drill, start the nodes that are down, and check the replication factor and `min-in-sync`.
      - alert: BrusioNoFailureTolerance
        expr: brusio_nodes_that_may_fail == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Another failure would make some keys of keyspace {{ $labels.keyspace }} unavailable.
          description: Start the nodes that are down, or add nodes.
      - alert: BrusioNodeCutOff
        expr: brusio_cut_off_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: The node at {{ $labels.instance }} cannot reach a quorum.
          description: Check the network between the nodes.
      - alert: BrusioBrokenLink
        expr: brusio_broken_links > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The node at {{ $labels.instance }} cannot exchange messages with another running node.
          description: Run `brusio nodes` to see which link is broken, and check the firewalls and routes.
      - alert: BrusioSlowLink
        expr: brusio_slow_links > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A network link of the node at {{ $labels.instance }} has become slow.
          description: Run `brusio nodes` to see which link is slow, and check the route and what else uses it.
      - alert: BrusioSlowDisk
        expr: brusio_disk_slow == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The disk of the node at {{ $labels.instance }} is slow.
          description: Check the disk and what else uses it.
      - alert: BrusioDiskOutlier
        expr: brusio_disk_outlier == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The disk of the node at {{ $labels.instance }} is several times slower than the others.
          description: Run `brusio nodes` to see its fsync time, and check the disk, its IOPS limit and what else uses it.
      - alert: BrusioStoreAlmostFull
        expr: brusio_store_room_bytes < 1e9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The node at {{ $labels.instance }} can store less than 1 GB before it refuses writes.
          description: Delete keys, enlarge the disk or raise store-bytes-max.
      - alert: BrusioReplicasNotRebuilt
        expr: brusio_slots_awaited > 0 and brusio_slots_awaited >= max_over_time(brusio_slots_awaited[5m])
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The node at {{ $labels.instance }} lacks replicas and has made no progress for an hour.
          description: Check `brusio nodes` and the node's log.
      - alert: BrusioStoreDamaged
        expr: brusio_damage_unrepaired > 0 or increase(brusio_damage_unverified_total[1d]) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The store of the node at {{ $labels.instance }} has damage that could not be repaired.
          description: Start the nodes that are down, run `brusio verify`, and read the node's log.
      - alert: BrusioStoreRepaired
        expr: increase(brusio_damage_repairs_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: The node at {{ $labels.instance }} has repaired damage in its store.
          description: Check the node's disk and memory.
      - alert: BrusioCommandsStopped
        expr: increase(brusio_redis_stopped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A command or script of a client of {{ $labels.instance }} exceeded its time or memory limit.
          description: The node's log names it. Split the work, or raise the limit with `brusio time-limit`.
      - alert: BrusioBackupTooOld
        expr: time() - max by (job) (max_over_time(brusio_last_backup_timestamp_seconds[36h])) > 36 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The cluster has no backup from the last 36 hours.
          description: Enable brusio-backup.timer or the chart's CronJob, or check its log.
      - alert: BrusioRehearsalFailed
        expr: >-
          max by (job) (brusio_last_rehearsal_start_timestamp_seconds)
          > max by (job) (max_over_time(brusio_last_rehearsal_success_timestamp_seconds[8d]))
        for: 3h
        labels: {severity: warning}
        annotations:
          summary: The last test restore of a backup has failed or has not finished.
          description: Check the log of brusio-rehearsal.service or of the chart's rehearsal CronJob.
      - alert: BrusioPeerRefusals
        expr: increase(brusio_peer_refusals_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A process without the cluster key is connecting to the node at {{ $labels.instance }}.
          description: Look for a node with an old cluster key.
      - alert: BrusioCertificateExpiring
        expr: brusio_certificate_end_seconds - time() < 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: The TLS certificate of the node at {{ $labels.instance }} expires in less than three weeks.
          description: Renew the certificate. The node loads the new files by itself.
