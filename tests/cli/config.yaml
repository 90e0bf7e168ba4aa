version: 1
budget:
  alert_thresholds: [90]
  period: month
  time_zone: Europe/Berlin
  usd: 123456789012.000001
models:
  gpt-4.1:
    provider: openai
  smart:
    fallback: gpt-4.1
    input_price: 1.5
    max_output_tokens: 4000
    provider: openai
    shared_with: [default, support]
    upstream: gpt-4o
    web_search_price: 12
    budget:
      period: day
      usd: 20
    deployments:
      azure_eu/gpt-4o:
        weight: 3
        limits:
          tokens_per_minute: 9000
projects:
  default:
    groups:
      "Équipe: \"no\"": viewer
    services:
      search:
        budget:
          usd: 10
  old:
    archived: true
    webhooks:
      chat:
        enabled: false
        format: slack
        url: "${WEBHOOK_OLD_CHAT_URL}"
  support:
    prompt_role: supervisor
    budget:
      hard_limit: false
      usd: 500
    budget_defaults:
      customer_budget_period: week
      customer_budget_usd: 5
      member_budget_usd: 50
      task_call_limit: 40
    groups:
      leads: admin
    limits:
      requests_per_minute: 600
    policies:
      refunds:
        else: ask
        tools: [refund]
        total:
          max: 200
          per: customer
          sum: args.dollars
    retention:
      task_days: 7
    tool_rules:
      "*/delete_*": deny
    webhooks:
      crm:
        events: [task.done]
        secret: "${WEBHOOK_SUPPORT_CRM_SECRET}"
        url: "http://127.0.0.1/hook"
settings:
  approval_quorum: 2
