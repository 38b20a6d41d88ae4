# Three nodes, Prometheus and Grafana on one machine, for a trial (docs/operating/monitoring.md).
#
#   ./quern package --image && buildah push localhost/quern docker-daemon:localhost/quern:latest
#   docker compose run --rm init      once
#   docker compose up
#   docker compose exec quern1 quern top
#   docker compose cp quern1:/etc/quern/cluster/admin.secret . && quern --secret-file admin.secret --only-endpoints console
x-node: &node
  image: localhost/quern
  restart: on-failure
  stop_grace_period: 15s
  environment: {QUERN_SECRET_FILE: /etc/quern/cluster/admin.secret}

services:
  init:
    image: localhost/quern
    profiles: [once]
    entrypoint: [quern, init, --nodes, "quern1,quern2,quern3", --unencrypted, --open-admin, --directory, /var/lib/quern/cluster]
    volumes: ["cluster:/var/lib/quern"]
  quern1:
    <<: *node
    command: [--config, /etc/quern/cluster/quern1/node.toml]
    volumes: ["cluster:/etc/quern:ro", "data1:/var/lib/quern"]
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:9324:9324"]
  quern2:
    <<: *node
    command: [--config, /etc/quern/cluster/quern2/node.toml]
    volumes: ["cluster:/etc/quern:ro", "data2:/var/lib/quern"]
  quern3:
    <<: *node
    command: [--config, /etc/quern/cluster/quern3/node.toml]
    volumes: ["cluster:/etc/quern:ro", "data3:/var/lib/quern"]
  prometheus:
    image: prom/prometheus
    volumes: ["./prometheus.yml:/etc/prometheus/prometheus.yml:ro", "../alerts.yml:/etc/prometheus/alerts.yml:ro"]
    ports: ["127.0.0.1:9090:9090"]
  grafana:
    image: grafana/grafana
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/quern.json
    volumes: ["./datasource.yml:/etc/grafana/provisioning/datasources/quern.yml:ro", "../grafana.json:/etc/grafana/quern.json:ro"]
    ports: ["127.0.0.1:3000:3000"]

volumes: {cluster: {}, data1: {}, data2: {}, data3: {}}
