# promtool test rules rules.test.yml: each alert comes when it should, and not before.
rule_files: [rules.yml]
evaluation_interval: 1m

tests:
  - name: all is well
    interval: 1m
    input_series:
      - series: up{job="devart", part="api", instance="a"}
        values: 1x20
      - series: devart_maintenance_age_seconds{instance="a"}
        values: 1x20
      # One API has not done it for long, since the other does.
      - series: devart_maintenance_age_seconds{instance="b"}
        values: 3x20
      - series: devart_http_requests_total{status="200"}
        values: 0+100x20
      - series: devart_http_requests_total{status="500"}
        values: 0+1x20
      - series: devart_http_request_duration_seconds_bucket{route="/api/tasks", le="0.1"}
        values: 0+100x20
      - series: devart_http_request_duration_seconds_bucket{route="/api/tasks", le="+Inf"}
        values: 0+100x20
      # Probes and scrapes do not count.
      - series: devart_http_request_duration_seconds_bucket{route="/readyz", le="0.1"}
        values: 0x20
      - series: devart_http_request_duration_seconds_bucket{route="/readyz", le="+Inf"}
        values: 0+900x20
      - series: devart_database_idle_connections{instance="a"}
        values: 2x20
      - series: devart_outbox_oldest_seconds{topic="telegram.alert"}
        values: 2x20
      - series: devart_outbox_depth{topic="telegram.alert", state="buried"}
        values: 0x20
      - series: devart_rabbitmq_connected{instance="a"}
        values: 0x20
      - series: devart_rabbitmq_connected{instance="b"}
        values: 1x20
      - series: devart_rabbitmq_blocked{instance="b"}
        values: 0x20
    promql_expr_test:
      - expr: ALERTS
        eval_time: 20m
        exp_samples: []

  - name: a part does not answer
    interval: 1m
    input_series:
      - series: up{job="devart", part="telegram", instance="a"}
        values: 1 0x10
    alert_rule_test:
      - alertname: DevartDown
        eval_time: 2m
        exp_alerts: []
      - alertname: DevartDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: devart, part: telegram, instance: a}
            exp_annotations:
              summary: telegram at a does not answer.
              description: Run devart status to see each component, and devart doctor for fixes.

  - name: nothing is done that time causes
    interval: 1m
    input_series:
      - series: devart_maintenance_age_seconds{instance="a"}
        values: 1 61+60x10
      - series: devart_maintenance_age_seconds{instance="b"}
        values: 2 62+60x10
    alert_rule_test:
      - alertname: DevartNotMaintained
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Maintenance has not run for 2m 1s.
              description: Scheduled tasks do not start, and expired leases are not requeued. The API's log says why.

  - name: the API fails and is slow
    interval: 1m
    input_series:
      - series: devart_http_requests_total{status="200"}
        values: 0+90x20
      - series: devart_http_requests_total{status="503"}
        values: 0+10x20
      - series: devart_http_request_duration_seconds_bucket{route="/api/tasks", le="1"}
        values: 0+50x20
      - series: devart_http_request_duration_seconds_bucket{route="/api/tasks", le="3"}
        values: 0+100x20
      - series: devart_http_request_duration_seconds_bucket{route="/api/tasks", le="+Inf"}
        values: 0+100x20
      - series: devart_database_idle_connections{instance="a"}
        values: 0x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="DevartRequestsFail"}'
            value: 1
          - labels: '{alertname="DevartSlow"}'
            value: 1
          - labels: '{alertname="DevartConnectionsUsedUp"}'
            value: 1

  - name: nothing gets outside
    interval: 1m
    input_series:
      - series: devart_outbox_oldest_seconds{topic="telegram.alert"}
        values: 0+60x20
      - series: devart_outbox_depth{topic="rabbitmq.task", state="buried"}
        values: 3x20
      - series: devart_rabbitmq_connected{instance="a"}
        values: 0x20
      - series: devart_rabbitmq_blocked{instance="a"}
        values: 1x20
    promql_expr_test:
      - expr: count by (alertname, topic) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="DevartOutboxWaits", topic="telegram.alert"}'
            value: 1
          - labels: '{alertname="DevartOutboxBuried", topic="rabbitmq.task"}'
            value: 1
          - labels: '{alertname="DevartBrokerLost"}'
            value: 1
          - labels: '{alertname="DevartBrokerBlocked"}'
            value: 1
