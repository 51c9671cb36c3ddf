# What Prometheus needs for ippool. docs/operate/monitoring.md explains who needs a token.
rule_files: [alerts.yaml]

scrape_configs:
  - job_name: ippool
    # authorization: { credentials_file: /etc/prometheus/ippool-token }
    static_configs:
      - targets: ['127.0.0.1:8080']
