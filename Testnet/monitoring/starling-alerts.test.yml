# promtool test rules starling-alerts.test.yml
rule_files:
  - starling-alerts.yml
evaluation_interval: 1m
tests:
  - name: a node stops, and another one stalls
    interval: 1m
    input_series:
      - series: up{job="starling", node="node1"}
        values: "1 1 0x20"
      - series: starling_head_number{job="starling", node="node2"}
        values: "5x30"
      - series: starling_head_number{job="starling", node="node3"}
        values: "5+5x30"
      - series: starling_head_timestamp_seconds{job="starling", node="node2"}
        values: "0x30"
      - series: starling_head_timestamp_seconds{job="starling", node="node3"}
        values: "0+60x30"
    alert_rule_test:
      - eval_time: 2m
        alertname: NodeDown
      - eval_time: 4m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: starling, node: node1}
            exp_annotations: {summary: "node1 is down or unreachable"}
      - eval_time: 10m
        alertname: HeadOld
        exp_alerts:
          - exp_labels: {severity: critical, job: starling, node: node2}
            exp_annotations:
              summary: node2 has had no new block for 10m 0s
              description: Its log says why the chain has stalled.
      - eval_time: 10m
        alertname: NodeBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: starling, node: node2}
            exp_annotations: {summary: "node2 is at block 5, more than 10 blocks behind another node"}
  - name: a consensus client is gone, and peers leave
    interval: 1m
    input_series:
      - series: starling_forkchoice_age_seconds{job="starling", node="node1"}
        values: "12 72 132"
      - series: starling_peers{job="starling", node="node1", direction="inbound"}
        values: "2 0x10"
      - series: starling_peers{job="starling", node="node1", direction="outbound"}
        values: "0x10"
    alert_rule_test:
      - eval_time: 1m
        alertname: NoForkchoice
      - eval_time: 2m
        alertname: NoForkchoice
        exp_alerts:
          - exp_labels: {severity: critical, job: starling, node: node1}
            exp_annotations: {summary: "the consensus client of node1 has sent no fork choice update for 2m 12s"}
      - eval_time: 5m
        alertname: NoPeers
      - eval_time: 6m
        alertname: NoPeers
        exp_alerts:
          - exp_labels: {severity: warning, job: starling, node: node1}
            exp_annotations: {summary: node1 has no peers}
  - name: validators have problems on a chain that skips empty blocks
    interval: 1m
    input_series:
      - series: qbft_absent_validators{job="starling", node="node1"}
        values: "1x30"
      - series: qbft_quorum_margin{job="starling", node="node1"}
        values: "0x30"
      - series: qbft_validators{job="starling", node="node1"}
        values: "4x30"
      - series: qbft_quorum_margin{job="starling", node="node2"}
        values: "0x30"
      - series: qbft_validators{job="starling", node="node2"}
        values: "1x30"
      - series: starling_blocks_out_of_turn_total{job="starling", node="node2"}
        values: "0+1x30"
      - series: starling_blocks_imported_total{job="starling", node="node2"}
        values: "0+4x30"
      - series: starling_validator_key_fingerprint{job="starling", node="node1"}
        values: "7x30"
      - series: starling_validator_key_fingerprint{job="starling", node="node2"}
        values: "7x30"
      - series: starling_validator_key_fingerprint{job="starling", node="node3"}
        values: "8x30"
      - series: qbft_duplicate_key_blocks_total{job="starling", node="node1"}
        values: "0+1x30"
      - series: consensus_conflicting_final_height{job="starling", node="node1"}
        values: "641x30"
      - series: consensus_signing_suspended{job="starling", node="node1"}
        values: "1x30"
      - series: qbft_offences_total{job="starling", node="node1"}
        values: "0+1x30"
      - series: starling_credential_expiry_timestamp_seconds{job="starling", node="node1"}
        values: "86400x30"
      - series: starling_credential_expiry_timestamp_seconds{job="starling", node="node2"}
        values: "8640000x30"
      - series: starling_head_timestamp_seconds{job="starling", node="node1"}
        values: "0x30"
      - series: starling_head_max_age_seconds{job="starling", node="node1"}
        values: "3660x30"
    alert_rule_test:
      - eval_time: 20m
        alertname: HeadOld
      - eval_time: 20m
        alertname: ValidatorAbsent
        exp_alerts:
          - exp_labels: {severity: warning, job: starling, node: node1}
            exp_annotations: {summary: "node1 reports absent validators: 1; qbft_status lists them"}
      - eval_time: 20m
        alertname: QuorumWithoutMargin
        exp_alerts:
          - exp_labels: {severity: critical, job: starling, node: node1}
            exp_annotations: {summary: "node1 reports a quorum margin of 0; the chain halts below 0"}
      - eval_time: 20m
        alertname: BlocksOutOfTurn
        exp_alerts:
          - exp_labels: {severity: warning, job: starling, node: node2}
            exp_annotations: {summary: "node2 reports 25% of blocks out of turn; a validator is absent or slow"}
      - eval_time: 20m
        alertname: ValidatorKeyShared
        exp_alerts:
          - exp_labels: {severity: critical, job: starling, fingerprint: "7"}
            exp_annotations: {summary: "2 nodes use the same validator key; compare their starling_validator_key_fingerprint"}
      - eval_time: 20m
        alertname: ConflictingFinalBlocks
        exp_alerts:
          - exp_labels: {severity: critical, job: starling, node: node1}
            exp_annotations: {summary: "node1 has seen conflicting final blocks; its log names the validators"}
      - eval_time: 20m
        alertname: ValidatorNotSigning
        exp_alerts:
          - exp_labels: {severity: warning, job: starling, node: node1}
            exp_annotations: {summary: "node1 is a validator that doesn't sign; its /health says what it waits for"}
      - eval_time: 20m
        alertname: ValidatorKeyUsedElsewhere
        exp_alerts:
          - exp_labels: {severity: critical, job: starling, node: node1}
            exp_annotations: {summary: "another node proposes blocks with the validator key of node1"}
      - eval_time: 20m
        alertname: ValidatorViolatesProtocol
        exp_alerts:
          - exp_labels: {severity: warning, job: starling, node: node1}
            exp_annotations: {summary: "node1 reports equivocation or another protocol violation; qbft_status names the validator"}
      - eval_time: 20m
        alertname: CredentialExpiring
        exp_alerts:
          - exp_labels: {severity: warning, job: starling, node: node1}
            exp_annotations: {summary: "the credential of node1 has expired or expires within 14 days"}
  - input_series:
      - {series: 'starling_database_read_failures_total{job="starling", node="node1"}', values: "0 1"}
      - {series: 'starling_database_read_failures_total{job="starling", node="node2"}', values: "0 0"}
    interval: 1m
    alert_rule_test:
      - eval_time: 1m
        alertname: DatabaseReadsFail
        exp_alerts:
          - exp_labels: {severity: critical, job: starling, node: node1}
            exp_annotations: {summary: "node1 can't read parts of its database"}
