# Alerts for nodes that Prometheus scrapes as the job "starling"; docs/guides/monitoring.md.
groups:
  - name: starling
    rules:
      - alert: NodeDown
        expr: up{job="starling"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} is down or unreachable"
      - alert: HeadOld
        expr: time() - starling_head_timestamp_seconds > 300
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} has had no new block for {{ $value | humanizeDuration }}"
          description: "Its log says why the chain has stalled. If blocks are produced only on demand, remove this alert."
      - alert: NodeBehind
        expr: starling_head_number < on (job) group_left () (max by (job) (starling_head_number) - 10)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} is at block {{ $value }}, more than 10 blocks behind another node"
      - alert: NoForkchoice
        expr: starling_forkchoice_age_seconds > 120
        labels:
          severity: critical
        annotations:
          summary: "the consensus client of {{ $labels.node }} has sent no fork choice update for {{ $value | humanizeDuration }}"
      - alert: NotFinal
        expr: starling_head_number - starling_finalized_head_number > 128
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} has {{ $value }} unfinalized blocks"
      - alert: UnknownFork
        expr: starling_unknown_fork_activation > 0
        labels:
          severity: critical
        annotations:
          summary: "other nodes announce a hard fork that {{ $labels.node }} doesn't know; upgrade Starling or update the genesis file"
      - alert: NoPeers
        expr: sum without (direction) (starling_peers) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} has no peers"
      - alert: DiskAlmostFull
        expr: starling_database_free_bytes < 5e9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} has {{ $value | humanize1024 }}B of free disk space for its database"
      - alert: DescriptorsAlmostGone
        expr: process_open_fds{job="starling"} / process_max_fds > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} is using {{ $value | humanizePercentage }} of its file descriptors"
