# What Prometheus asks: the API, realtime and the bridges, on the ports that `devart up` takes when they are free.
global:
  scrape_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: devart
    static_configs:
      - targets: ["127.0.0.1:8080"]
        labels:
          part: api
      - targets: ["127.0.0.1:8095"]
        labels:
          part: realtime
      - targets: ["127.0.0.1:8100"]
        labels:
          part: gateway
      - targets: ["127.0.0.1:8090"]
        labels:
          part: rabbitmq
      - targets: ["127.0.0.1:8091"]
        labels:
          part: telegram
      - targets: ["127.0.0.1:8094"]
        labels:
          part: openai
      - targets: ["127.0.0.1:8096"]
        labels:
          part: github
      - targets: ["127.0.0.1:8102"]
        labels:
          part: notify
      - targets: ["127.0.0.1:8103"]
        labels:
          part: git
      - targets: ["127.0.0.1:8098"]
        labels:
          part: sandboxes
