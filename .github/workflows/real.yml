name: real

# `make test-nightly`, and `make test-real`: failover, coding agents, MCP conformance, RabbitMQ 4 and
# the deployment files.
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: real

env:
  # GitHub sets HOME to a directory of the host; tools and caches are root's in this container.
  HOME: /root

jobs:
  test-real:
    runs-on: ubuntu-latest
    container:
      image: rust:1.100-bookworm
      # The tests create namespaces, and buildah cannot keep its overlays on the container's own.
      options: --privileged --volume /tmp
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          # Cargo cannot install from a shallow clone.
          fetch-depth: 0
      - run: git config --global --add safe.directory '*'
      - uses: actions/cache@v5
        with:
          path: |
            /root/.cache/devart/target
            /root/.npm
            /usr/local/cargo/registry
          key: devart-real-${{ hashFiles('Cargo.lock', '**/package-lock.json') }}
          restore-keys: devart-real-
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: apt-get update && apt-get install -y patroni python3-etcd etcd-server haproxy iproute2
      - run: make --keep-going test-nightly test-real
