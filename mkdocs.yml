# The documentation site: `make docs-site` builds it, and `.devart/docs-venv/bin/mkdocs serve` serves it.
site_name: devart
site_dir: .devart/site
strict: true
theme:
  name: readthedocs
  highlightjs: false
  navigation_depth: 2
hooks:
  - tests/docs/site_links.py
validation:
  omitted_files: warn
  anchors: warn
not_in_nav: design/*.md
nav:
  - README.md
  - Work with a coding agent:
      - guides/assignments.md
      - guides/repositories.md
      - guides/reviewing-proposals.md
      - guides/pull-requests.md
      - guides/agent-activity.md
      - guides/issues.md
      - guides/campaigns.md
      - guides/merging.md
  - Write an agent:
      - guides/first-agent.md
      - guides/python.md
      - guides/typescript.md
      - guides/frameworks.md
      - guides/runner.md
      - guides/steps.md
      - guides/replay.md
      - guides/applications.md
  - Give agents tools:
      - guides/tools.md
      - guides/tool-servers.md
      - guides/policies.md
      - guides/tool-accounts.md
      - guides/knowledge.md
      - guides/sandboxes.md
  - Queue and coordinate work:
      - guides/tasks.md
      - guides/concurrency.md
      - guides/workflows.md
      - guides/approvals.md
      - guides/marketplace.md
  - Call models:
      - guides/gateway.md
      - guides/gemini.md
      - guides/deployments.md
      - guides/keys.md
      - guides/rate-limits.md
  - Control spending:
      - guides/budgets.md
      - guides/costs.md
      - guides/metering.md
      - guides/holds.md
  - Debug and test:
      - guides/logs.md
      - guides/search.md
      - guides/workspaces.md
      - guides/recorded-tests.md
      - guides/traces.md
  - Manage devart:
      - guides/console.md
      - guides/cli.md
      - guides/projects.md
      - guides/config.md
  - Connect other systems:
      - guides/github.md
      - guides/slack.md
      - guides/telegram.md
      - guides/webhooks.md
      - guides/mcp.md
      - guides/supabase-clients.md
      - guides/realtime.md
  - Reference:
      - reference/glossary.md
      - reference/cli.md
      - reference/configuration.md
      - reference/python-sdk.md
      - reference/sql-functions.md
      - reference/sql-tables.md
      - reference/errors.md
      - reference/metrics.md
      - reference/task-queue.md
      - reference/model-calls.md
      - reference/tool-calls.md
      - reference/policies.md
      - reference/replay-rules.md
      - reference/workspaces.md
      - reference/budgets.md
      - reference/sandboxes.md
      - reference/runner.md
      - reference/issue-turns.md
      - reference/langgraph.md
      - reference/application-api.md
      - reference/workflow-files.md
      - reference/knowledge-search.md
      - reference/events.md
      - reference/config-file.md
      - reference/cli-behavior.md
      - reference/console.md
      - reference/erasure-scope.md
      - reference/deployment-tests.md
      - reference/older-upgrades.md
      - performance.md
  - Operations:
      - operations/deploy.md
      - operations/compose.md
      - operations/helm.md
      - operations/packages.md
      - operations/images.md
      - operations/runners.md
      - operations/local.md
      - operations/database.md
      - operations/secrets.md
      - operations/network.md
      - operations/console.md
      - operations/sizing.md
      - operations/upgrade.md
      - operations/backup.md
      - operations/monitoring.md
      - operations/retention.md
      - operations/erasure.md
      - operations/security.md
      - operations/access.md
      - operations/audit.md
      - operations/accounts.md
      - operations/sso.md
      - operations/rabbitmq.md
      - operations/kubernetes.md
  - Maintainers:
      - design/README.md
      - testing.md
