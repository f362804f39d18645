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
              description: Its log says why the chain has stalled. If blocks are produced only on demand, remove this alert.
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
