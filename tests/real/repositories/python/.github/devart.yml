setup: |
  python3 -m venv .venv
  . .venv/bin/activate
  pip install --no-compile -r requirements.txt
services: |
  export PATH=$PATH:$(pg_config --bindir) PGHOST=$TMPDIR PGDATA=$TMPDIR/db PGDATABASE=postgres
  initdb -E UTF8 --no-sync
  pg_ctl start -l $TMPDIR/log -o "-k $PGHOST -c listen_addresses="
verify:
  tests: python -m pytest
