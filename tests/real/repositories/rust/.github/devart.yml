setup: |
  mkdir -p ~/.cargo
  cat >~/.cargo/config.toml <<END
  source.crates-io.replace-with = "mirror"
  source.mirror.registry = "sparse+$MIRROR/cargo/"
  END
  cargo fetch --locked
verify:
  tests: cargo test --locked --workspace
