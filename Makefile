# Each target is a line or two that can be run by hand. CARGO_TARGET_DIR is shared by all clones of one user.
export CARGO_TARGET_DIR ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/devart/target
DEVART = $(CARGO_TARGET_DIR)/release/devart
# Without cached bytecode, each Python test would compile its libraries again.
unexport PYTHONDONTWRITEBYTECODE
# Most tests wait most of the time: for leases, for servers, for each other.
export RUST_TEST_THREADS ?= $(shell nproc | awk '{ print $$1 < 4 ? 4 : $$1 }')
# The tests of `make test-slow` and `make test-real`, as filters on names.
SLOW = $(shell grep -v '^\#' tests/slow.txt)
REAL = real::
.PHONY: up down demo test test-slow test-real test-assertions extension-sql check fmt docs docs-site bench dist devart

# A working control plane, from nothing. `devart up --foreground` stays in front.
up: devart
	$(DEVART) up

down: devart
	$(DEVART) down

# A workflow reviews a pull request though its agent is killed; another agent spends a budget.
demo: devart
	$(DEVART) demo

# Installs what the tests need, then runs the unit tests and every feature end to end. With
# TESTS=lease:: it runs the tests of any lane whose names have that.
# DEVART_PG=17 or DEVART_PG=/path/of/pg_config chooses another installed PostgreSQL than the newest of
# Debian's packages.
test: devart
	$(DEVART) setup --tests
	cargo test --release --locked --no-fail-fast -- $(or $(TESTS),$(addprefix --skip ,$(SLOW) $(REAL)))

# Chaos, model tests, race loops, hostile-value sweeps, installation and Kubernetes.
test-slow: devart
	$(DEVART) setup --tests
	cargo test --release --locked --no-fail-fast -- $(SLOW) --skip $(REAL)

# Third-party programs with large downloads. Needs micromamba.
test-real: devart
	$(DEVART) setup --tests
	cargo test --release --locked --test devart -- $(REAL)

# The same with a PostgreSQL that checks itself while it runs; builds it at the first time.
test-assertions: devart
	$(DEVART) with-assertions $(MAKE) test test-slow

# Writes pg_devart/sql/ from the library, after a change of a native function's signature.
extension-sql: devart
	$(DEVART) setup
	cargo run --release --locked --bin devart-extension-sql
	$(DEVART) setup

# Installs what the checks need, then runs all of them. Some by name: tests/check/run NAME...
check: devart
	$(DEVART) setup --tests
	tests/check/run

fmt:
	cargo fmt --all
	test ! -x .devart/venv/bin/ruff || .devart/venv/bin/ruff format $$(python3 tests/check/repository.py '*.py')

# Regenerates docs/reference from the programs, the SDK and this clone's database, which it starts.
docs: devart
	$(DEVART) setup --tests
	$(DEVART) up --no-demo
	. .devart/env && PATH="$(dir $(DEVART)):$$PATH" .devart/venv/bin/python tests/docs/reference/generate.py

# Builds the documentation site, with search, into .devart/site.
docs-site:
	python3 -m venv .devart/docs-venv
	.devart/docs-venv/bin/pip install --quiet mkdocs==1.6.1
	.devart/docs-venv/bin/mkdocs build

# Speed as ratios against bare SQL in the same run.
bench: devart
	$(DEVART) setup
	cargo build --release --locked --bin devart-kubernetes
	cargo run --release --locked --bin devart-bench

# Debian packages, a tarball and the SDK's wheel, in dist/. See docs/operations/deploy.md.
dist: devart
	services/deploy/packages/build
	services/deploy/packages/pack

# All default members are selected, as in the builds that follow, so that dependencies compile once.
# The command then compiles the rest, with the extension, once PostgreSQL's headers are there.
devart:
	@test -x $(DEVART) || echo "The first start compiles devart. It takes about 33 minutes on 2 busy cores."
	cargo build --release --locked --bin devart --bin devart-dev
