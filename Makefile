# Each target is a line or two that can be run by hand. CARGO_TARGET_DIR is shared by all clones of one user.
export CARGO_TARGET_DIR ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/devart/target
# Cargo's profile: `dev` compiles quickly, and `release` is fully optimized.
PROFILE = dev
DEVART = $(CARGO_TARGET_DIR)/$(PROFILE:dev=debug)/devart
# Without cached bytecode, each Python test would compile its libraries again.
unexport PYTHONDONTWRITEBYTECODE
PYTHON = .devart/venv/bin/python
RUN_TESTS = $(PYTHON) -B tests/lanes/run.py --profile=$(PROFILE) $(1) --matching $(TESTS)
.PHONY: up down demo test test-all test-slow test-nightly test-real core-tools test-tools \
	test-assertions extension-sql check fmt docs docs-site bench dist devart

# A working control plane, from nothing. `devart up --foreground` stays in front.
up: devart
	$(DEVART) up

# The installed copy can stop the stack, whichever profile started it.
INSTALLED = $(wildcard .devart/bin/devart)
down: $(if $(INSTALLED),,devart)
	$(or $(INSTALLED),$(DEVART)) down

# A workflow reviews a pull request though its agent is killed; another agent spends a budget.
demo: devart
	$(DEVART) demo

# The core's unit tests, and tests/test_quick.rs: the main rules and each service end to end.
# With TESTS=lease:: it runs the tests of any lane whose names contain that.
# DEVART_PG=17 or DEVART_PG=/path/of/pg_config chooses another installed PostgreSQL than the newest of
# Debian's packages.
test: $(if $(TESTS),test-tools,core-tools)
	$(call RUN_TESTS,quick)

# Every test that CI runs.
test-all: test-tools
	$(call RUN_TESTS,quick slow)

# What `make test-all` adds to `make test`.
test-slow: test-tools
	$(call RUN_TESTS,slow)

# The tests that do not fit into CI's time.
test-nightly: test-tools
	$(call RUN_TESTS,nightly)
	tests/check/run fuzz_targets

# Third-party programs with large downloads. Needs micromamba.
test-real: test-tools
	$(call RUN_TESTS,real)

core-tools: devart
	$(DEVART) setup --core-tests

test-tools: devart
	$(DEVART) setup --tests

# The same with a PostgreSQL that checks itself while it runs; builds it at the first time.
test-assertions: devart
	$(DEVART) with-assertions $(MAKE) test-all

# Writes pg_devart/sql/ from the library, after a change of a native function's signature.
extension-sql: devart
	$(DEVART) setup
	cargo run --profile=$(PROFILE) --locked --bin devart-extension-sql
	$(DEVART) setup

# Installs what the checks need, then runs all of them. Some by name: tests/check/run NAME...
check: devart
	$(DEVART) setup --checks
	tests/check/run

fmt:
	cargo fmt --all
	test ! -x .devart/venv/bin/ruff || .devart/venv/bin/ruff format $$($(PYTHON) tests/check/repository.py '*.py')

# Regenerates docs/reference from the programs, the SDK and this clone's database, which it starts.
docs: test-tools
	$(DEVART) up --no-demo
	. .devart/env && PATH="$(dir $(DEVART)):$$PATH" $(PYTHON) tests/docs/reference/generate.py

# Builds the documentation site, with search, into .devart/site.
docs-site:
	python3 -m venv .devart/docs-venv
	.devart/docs-venv/bin/pip install --quiet mkdocs==1.6.1
	.devart/docs-venv/bin/mkdocs build

# Speed as ratios against bare SQL in the same run.
bench:
	$(MAKE) devart PROFILE=release
	$(CARGO_TARGET_DIR)/release/devart setup
	cargo build --release --locked --bin devart-kubernetes
	cargo run --release --locked --bin devart-bench

# Debian packages, a tarball and the SDK's wheel, in dist/. See docs/operations/packages.md.
dist: PACKED = $(or $(filter dev,$(DIST_PROFILE)),release)
dist:
	$(MAKE) devart PROFILE=$(PACKED)
	services/deploy/packages/build $(PACKED)
	services/deploy/packages/pack

# All default members are selected, as in the builds that follow, so that dependencies compile once.
# The command then compiles the rest while it installs packages, the console and Python.
devart:
	@test -x $(DEVART) || echo "The first start compiles devart. README.md says how long that takes."
	cargo build --profile=$(PROFILE) --locked --bin devart --bin devart-dev
