# Alert rules for Prometheus. List this file under rule_files, and scrape each node's --http port in a job named leasehold.
groups:
  - name: leasehold
    rules:
      - alert: LeaseholdNodeDown
        expr: up{job="leasehold"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not respond."
          description: "Check its process and its log."
      - alert: LeaseholdNodeUnhealthy
        expr: leasehold_node_healthy == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not healthy."
          description: "Its path /health gives the reason."
      - alert: LeaseholdMemoryLow
        expr: leasehold_node_memory_bytes{area="free"} / ignoring (area) leasehold_node_memory_total_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has less than a tenth of its memory free."
          description: "Remove data, or add a node and run `leasehold rebalance`."
      - alert: LeaseholdSessionsLow
        expr: leasehold_node_sessions / leasehold_node_sessions_max > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will soon refuse clients."
          description: "Find them with `leasehold clients`, or raise --max-sessions."
      - alert: LeaseholdReplicaLags
        expr: leasehold_replica_lag_entries > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lags in group {{ $labels.group }}."
          description: "Check its disk and its network."
      - alert: LeaseholdFrequentElections
        expr: changes(leasehold_replica_term[15m]) > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} keeps changing its leader."
          description: "Check the disks and the network, or raise --election-timeout."
      - alert: LeaseholdSlowDisk
        expr: leasehold_node_sync_seconds > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A sync takes {{ $value | humanizeDuration }} at {{ $labels.instance }}."
          description: "Use a faster disk, or set --election-timeout to five times that."
      - alert: LeaseholdObjectSuspended
        expr: leasehold_replica_suspended > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has suspended an object of group {{ $labels.group }}."
          description: "Its log names the object and the cause."
      - alert: LeaseholdCertificateExpires
        expr: leasehold_node_certificate_daysleft < 14
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} has less than two weeks left."
          description: "Replace its files, which the node reloads by itself."
      - alert: LeaseholdDeadLetters
        expr: leasehold_work_queue_jobs{state="dead"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The work queue {{ $labels.queue }} has dead letters."
          description: "Find out why its consumers fail on these jobs."
