# What Prometheus tells people of: that devart does not do its work. (What is spent, and what waits
# for people, devart tells itself.) promtool tries them with rules.test.yml.
groups:
  - name: devart
    rules:
      - alert: DevartDown
        expr: up{job="devart"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.part }} at {{ $labels.instance }} does not answer."
          description: "Run devart status to see each component, and devart doctor for fixes."

      - alert: DevartNotMaintained
        expr: min(devart_maintenance_age_seconds) > 60
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Maintenance has not run for {{ $value | humanizeDuration }}."
          description: "Scheduled tasks do not start, and expired leases are not requeued. The API's log says why."

      - alert: DevartRequestsFail
        expr: >-
          sum(rate(devart_http_requests_total{status=~"5.."}[5m]))
          / sum(rate(devart_http_requests_total[5m])) > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The API is failing {{ $value | humanizePercentage }} of its requests."
          description: "Its log says why: devart logs api."

      - alert: DevartSlow
        expr: >-
          histogram_quantile(0.95, sum by (le) (rate(devart_http_request_duration_seconds_bucket{
          route!~"/metrics|/healthz|/readyz"}[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "p95 request latency is {{ $value | humanizeDuration }}."
          description: "See the slowest routes in the dashboard devart: operations."

      - alert: DevartConnectionsUsedUp
        expr: devart_database_idle_connections == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The API at {{ $labels.instance }} has had no idle connection for 5 minutes."
          description: "Requests queue for one: Postgres is slow, or has too much to do."

      - alert: DevartOutboxWaits
        expr: max by (topic) (devart_outbox_oldest_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A message of {{ $labels.topic }} has waited for {{ $value | humanizeDuration }}."
          description: "Its bridge is down, or cannot reach what it delivers to."

      - alert: DevartOutboxBuried
        expr: max by (topic) (devart_outbox_depth{state="buried"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} messages of {{ $labels.topic }} were dead-lettered."
          description: "devart outbox list says why; devart outbox replay sends them again."

      - alert: DevartBrokerLost
        expr: max(devart_rabbitmq_connected) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "No bridge is connected to RabbitMQ."
          description: "Agents claim by polling. Messages about tasks wait in the outbox."

      - alert: DevartBrokerBlocked
        expr: max(devart_rabbitmq_blocked) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "RabbitMQ is blocking publishers."
          description: "It is short of memory or disk."
