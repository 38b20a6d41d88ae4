global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: quern
    static_configs: &nodes
      - targets: ["quern1:7600", "quern2:7600", "quern3:7600"]
  # Its series grow with the queues, so it has a job of its own. The parameter `prefix: [orders]` chooses some.
  - job_name: quern-queues
    metrics_path: /metrics/queues
    params: {account: ["*"]}
    scrape_interval: 30s
    static_configs: *nodes
  - job_name: quern-topics
    metrics_path: /metrics/topics
    params: {account: ["*"]}
    scrape_interval: 30s
    static_configs: *nodes
