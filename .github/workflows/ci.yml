name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

env:
  # GitHub sets HOME to a directory of the host; tools and caches are root's in these containers.
  HOME: /root

jobs:
  check:
    runs-on: ubuntu-latest
    # The platform that devart sets itself up on.
    container: rust:1.100-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: actions/cache@v5
        with:
          path: |
            /root/.cache/devart
            /root/.npm
            /usr/local/cargo/registry
          key: devart-check-${{ hashFiles('Cargo.lock', '**/package-lock.json') }}
          restore-keys: devart-check-
      - run: rustup component add clippy rustfmt
      - run: make check
      # The SQL of the extension is in the repository; it must be what the library declares.
      - run: make extension-sql
      - run: git config --global --add safe.directory "$PWD"
      - run: git diff --text --exit-code -- pg_devart/sql

  crates:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    env:
      # This job is in no container, and its user may not write to /root.
      HOME: /home/runner
    steps:
      - uses: actions/checkout@v5
      # What `make check` asks of crates, and the advisories that `cargo audit` knows.
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          command: check advisories bans licenses sources

  test:
    name: test (PostgreSQL ${{ matrix.postgres }})
    runs-on: ubuntu-latest
    container:
      image: rust:1.100-bookworm
      # bubblewrap makes namespaces.
      options: --privileged
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        postgres: [15, 16, 17, 18, 19]
    env:
      DEVART_PG: ${{ matrix.postgres }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/cache@v5
        with:
          path: |
            /root/.cache/devart
            /root/.npm
            /usr/local/cargo/registry
          key: devart-pg${{ matrix.postgres }}-${{ hashFiles('Cargo.lock', '**/package-lock.json') }}
          restore-keys: devart-pg${{ matrix.postgres }}-
      # Debian 12 has 15; the others are packaged by the PostgreSQL project.
      - name: packages of the PostgreSQL project
        if: matrix.postgres != 15
        run: |
          apt-get update
          apt-get install -y postgresql-common
          /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y
      - run: make test-all

  kubernetes:
    name: test (the API server of Kubernetes)
    runs-on: ubuntu-latest
    container:
      image: rust:1.100-bookworm
      # What runs in the pods of the tests has namespaces of its own.
      options: --privileged
    timeout-minutes: 120
    env:
      # Nothing stands in for it here.
      DEVART_KUBERNETES: real
    steps:
      - uses: actions/checkout@v5
      - uses: actions/cache@v5
        with:
          path: |
            /root/.cache/devart
            /root/.npm
            /usr/local/cargo/registry
          key: devart-kubernetes-${{ hashFiles('Cargo.lock', '**/package-lock.json', '**/go.sum') }}
          restore-keys: devart-kubernetes-
      # With it set-up builds the programs, once: they are kept with the cache above.
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - run: "make test TESTS=kubernetes::"

  assertions:
    name: test (PostgreSQL with assertions)
    runs-on: ubuntu-latest
    container:
      image: rust:1.100-bookworm
      # bubblewrap makes namespaces.
      options: --privileged
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: actions/cache@v5
        with:
          path: |
            /root/.cache/devart
            /root/.npm
            /usr/local/cargo/registry
          key: devart-assertions-${{ hashFiles('Cargo.lock', '**/package-lock.json') }}
          restore-keys: devart-assertions-
      - run: make test-assertions
