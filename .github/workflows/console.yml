name: console

# Deploys the console's Cloudflare Worker from main. See docs/operations/console.md.
on:
  push:
    branches: [main]
    paths: ["dashboards/console/**", ".github/workflows/console.yml"]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: console-${{ github.ref }}

jobs:
  # A job's `if` cannot read secrets, so this job passes on whether they are set.
  credentials:
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      are-set: ${{ steps.check.outputs.are-set }}
    steps:
      - id: check
        env:
          ARE_SET: ${{ secrets.CLOUDFLARE_API_TOKEN != '' && secrets.CLOUDFLARE_ACCOUNT_ID != '' }}
        run: echo "are-set=$ARE_SET" >> "$GITHUB_OUTPUT"

  deploy:
    needs: credentials
    if: needs.credentials.outputs.are-set == 'true'
    runs-on: ubuntu-latest
    timeout-minutes: 15
    defaults:
      run:
        working-directory: dashboards/console
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: "26"
      - run: npm ci --ignore-scripts
      - run: npm run build
      - run: npm ci --ignore-scripts --prefix worker
      - run: npm run deploy --prefix worker
        env:
          CLOUDFLARE_API_TOKEN: ${{ secrets.CLOUDFLARE_API_TOKEN }}
          CLOUDFLARE_ACCOUNT_ID: ${{ secrets.CLOUDFLARE_ACCOUNT_ID }}
          WRANGLER_SEND_METRICS: "false"
