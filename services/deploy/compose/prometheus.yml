global:
  scrape_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: devart
    static_configs:
      - {targets: ["api:8080"], labels: {part: api}}
      - {targets: ["gateway:8100"], labels: {part: gateway}}
      - {targets: ["realtime:8095"], labels: {part: realtime}}
      - {targets: ["rabbitmq-bridge:8090"], labels: {part: rabbitmq}}
      - {targets: ["openai:8090"], labels: {part: openai}}
      - {targets: ["notify:8090"], labels: {part: notify}}
    # Optional bridges are scraped only while their names resolve, so that one that is off raises
    # no alert.
    dns_sd_configs:
      - {names: [github, git, telegram, kubernetes], type: A, port: 8090}
    relabel_configs:
      - {source_labels: [__meta_dns_name], regex: (.+), target_label: part}
      - {source_labels: [part], regex: kubernetes, target_label: part, replacement: sandboxes}
