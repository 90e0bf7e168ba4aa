use super::*;

fn with_a_test(files: &Tree) -> Found {
    found(&[files, &[("test_a.py", "")]].concat())
}

#[test]
fn poetry_installs_the_extras_and_optional_groups_for_tests() {
    let pyproject = "[tool.poetry]\nname = 'My-shop'\nextras.test = []\nextras.docs = []\n\
        group.test.optional = true\ngroup.testing.dependencies = {}\ngroup.docs.optional = true\n";
    for (module, flag) in [
        ("src/my_shop/a.py", ""),
        ("my_shop.py", ""),
        ("my_shops.py", " --no-root"),
    ] {
        let found = with_a_test(&[("pyproject.toml", pyproject), (module, "")]);
        let install = format!("poetry install --no-interaction{flag} --extras test --with test");
        assert_has(&found.setup, "~/.poetry/bin/pip install poetry\n");
        assert_has(
            &found.setup,
            &format!("\n. .venv/bin/activate\n{install}\n"),
        );
        assert_eq!(found.verify, format!("python: {PYTEST}"));
    }
    let locked = with_a_test(&[("pyproject.toml", "[project]"), ("poetry.lock", "")]);
    assert_has(&locked.setup, "poetry install");
}

#[test]
fn uv_is_locked_without_a_mirror_and_otherwise_restores_the_lock_file() {
    let found = with_a_test(&[("pyproject.toml", "[project]"), ("uv.lock", "")]);
    assert_has(
        &found.setup,
        "$UV_INDEX\" ]; then\n  uv sync --locked\nelse\n",
    );
    assert_has(
        &found.setup,
        "  uv sync\n  cp \"$TMPDIR/uv.lock\" uv.lock\nfi\n",
    );
}

#[test]
fn the_settings_of_tox_are_read_from_each_of_its_files() {
    let project = "[project]\noptional-dependencies = {cli = [], dev = []}\n\
        [dependency-groups]\nunit = []\n";
    let ini = "[testenv]\ndeps =\n  # why\n  six>=1 # why\nextras = cli, gone\n\
        dependency_groups: unit\n\
        setenv =\n  SLOW = a b\n  PATH = /a\n  DATA = {envtmpdir}\n";
    let toml =
        "deps = ['six>=1']\nextras = ['cli']\ndependency_groups = ['unit']\nset_env.SLOW = 'a b'\n";
    let legacy = format!("{project}[tool.tox]\nlegacy_tox_ini = '''\n{ini}'''");
    let native = format!("{project}[tool.tox.env_run_base]\n{toml}");
    let own = format!("[env_run_base]\n{toml}");
    let cases: [&Tree; 5] = [
        &[("tox.ini", ini)],
        &[("tox.ini", "[flake8]\n"), ("setup.cfg", ini)],
        &[("pyproject.toml", &legacy)],
        &[("pyproject.toml", &native)],
        &[("tox.toml", &own)],
    ];
    for files in cases {
        let found = with_a_test(&[files, &[("pyproject.toml", project)]].concat());
        assert_has(
            &found.setup,
            "\npip install 'six>=1'\npip install -e '.[cli]'\n",
        );
        assert_has(&found.setup, "\npip install --group unit\n");
        assert_eq!(found.verify, format!("python: export SLOW='a b'; {PYTEST}"));
    }
}

#[test]
fn the_environment_of_tox_with_the_most_extras_is_used() {
    let ini = "[tox]\nenvlist =\n  lint\n  py{39,310}-{nocrypto,crypto}\n  \
        py{39,310}{,-crypto}-mypy\n\
        [testenv]\nextras =\n  crypto: crypto\n  mypy: types\n\
        deps =\n  !crypto: plain\n  lint: ruff\n\
        [testenv:py{39,310}{,-crypto}-mypy]\ncommands = mypy\n";
    let found = with_a_test(&[("setup.py", ""), ("tox.ini", ini)]);
    assert_has(
        &found.setup,
        "activate\npip install -e '.[crypto]'\npip install pytest\n",
    );
}

#[test]
fn dependencies_of_tox_follow_the_version_of_python_or_are_named() {
    let ini = "[tox]\nenv_list = py3{10-11}-old, py312-{new,main}\n[base]\ndeps = six\n\
        [testenv]\ndeps =\n  {[base]deps}\n  -r{toxinidir}/ci.txt\n  \
        old: Django<5\n  new: Django>=5\n  \
        main: https://example.org/a.zip\n  git+https://example.org/b\n  {env:MORE}\n";
    let found = with_a_test(&[("setup.py", ""), ("tox.ini", ini)]);
    assert_has(
        &found.setup,
        "pip install six -r ./ci.txt \
         'Django<5; python_version == \"3.10\" or python_version == \"3.11\"' \
         'Django>=5; python_version == \"3.12\"'\n",
    );
    assert_eq!(
        found.notes,
        "dependencies that tox installs for setup.py: git+https://example.org/b, {env:MORE}"
    );
}

#[test]
fn settings_of_tox_that_run_no_tests_or_multiply_without_end_add_nothing() {
    let plain = with_a_test(&[("setup.py", "")]).setup;
    for ini in [
        "[testenv]\ndeps = ruff\ncommands = ruff check\n".to_owned(),
        format!(
            "[tox]\nenvlist = {}\n[testenv]\nextras = $(a)",
            "{a,b}".repeat(60)
        ),
        "[testenv]\ndeps = {[testenv]deps}\n".to_owned(),
    ] {
        assert_eq!(
            with_a_test(&[("setup.py", ""), ("tox.ini", &ini)]).setup,
            plain
        );
    }
}
