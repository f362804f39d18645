# Prometheus for nodes that serve metrics on a port of their own (starling node --metrics.port 6060); docs/guides/monitoring.md.
# With Debian's package: copy this file and starling-alerts.yml to /etc/prometheus, and restart the service.
global:
  scrape_interval: 15s
rule_files:
  - starling-alerts.yml
scrape_configs:
  - job_name: starling
    static_configs:
      # One entry for each node. In containers the address is a name, such as node1:6060.
      - targets: ["127.0.0.1:6060"]
        labels:
          node: node1
