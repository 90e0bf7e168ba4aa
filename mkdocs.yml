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
  - Guides:
      - guides/first-agent.md
      - guides/gateway.md
      - guides/python.md
      - guides/typescript.md
      - guides/tasks.md
      - guides/steps.md
      - guides/budgets.md
      - guides/costs.md
      - guides/approvals.md
      - guides/workflows.md
      - guides/knowledge.md
      - guides/sandboxes.md
      - guides/marketplace.md
      - guides/github.md
      - guides/telegram.md
      - guides/console.md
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
      - performance.md
  - Operations:
      - operations/deploy.md
      - operations/upgrade.md
      - operations/backup.md
      - operations/monitoring.md
      - operations/retention.md
      - operations/security.md
      - operations/access.md
      - operations/accounts.md
      - operations/rabbitmq.md
      - operations/kubernetes.md
  - Maintainers:
      - design/README.md
      - testing.md
