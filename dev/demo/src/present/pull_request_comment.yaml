name: pull-request-comment
description: Reads a pull request, and comments on it when a person agrees.
variables_schema:
  required: [pull_request, comment]
  properties:
    pull_request: {type: string}
    comment: {type: string}
templates:
  - key: read
    title_template: "Read {{ variables.pull_request }}"
    required_capabilities: [demo]
    service: openai-gpt
    estimated_cost_usd: 0.02
  - key: comment
    depends_on: [read]
    title_template: "Comment on {{ variables.pull_request }}"
    priority: HIGH
    required_capabilities: [demo]
    payload_template: {demo: comment, comment: "{{ variables.comment }}"}
