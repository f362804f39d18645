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
        expr: >
          time() - starling_head_timestamp_seconds > 300
          unless time() - starling_head_timestamp_seconds <= starling_head_max_age_seconds
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} has had no new block for {{ $value | humanizeDuration }}"
          description: "Its log says why the chain has stalled."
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
      - alert: DatabaseReadsFail
        expr: starling_database_read_failures_total > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} can't read parts of its database"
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
      - alert: ValidatorAbsent
        expr: qbft_absent_validators > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} reports absent validators: {{ $value }}; qbft_status lists them"
      - alert: QuorumWithoutMargin
        expr: qbft_quorum_margin <= 0 and qbft_validators > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} reports a quorum margin of {{ $value }}; the chain halts below 0"
      - alert: BlocksOutOfTurn
        expr: >
          increase(starling_blocks_out_of_turn_total[15m]) / increase(starling_blocks_imported_total[15m]) > 0.1
          unless qbft_absent_validators > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} reports {{ $value | humanizePercentage }} of blocks out of turn; a validator is absent or slow"
      - alert: ValidatorKeyShared
        expr: count_values by (job) ("fingerprint", starling_validator_key_fingerprint) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} nodes use the same validator key; compare their starling_validator_key_fingerprint"
      - alert: ValidatorKeyUsedElsewhere
        expr: increase(qbft_duplicate_key_blocks_total[15m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "another node proposes blocks with the validator key of {{ $labels.node }}"
      - alert: ValidatorViolatesProtocol
        expr: increase(qbft_offences_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} reports equivocation or another protocol violation; qbft_status names the validator"
      - alert: ConflictingFinalBlocks
        expr: consensus_conflicting_final_height > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.node }} has seen conflicting final blocks; its log names the validators"
      - alert: ValidatorNotSigning
        expr: consensus_signing_suspended > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} is a validator that doesn't sign; its /health says what it waits for"
      - alert: CredentialExpiring
        expr: starling_credential_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "the credential of {{ $labels.node }} has expired or expires within 14 days"
