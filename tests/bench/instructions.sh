#!/usr/bin/env bash
# Prints the instructions that one claim and its completion take, and those of one create_task and
# of one call of a function tool that no policy covers, in a temporary cluster.
# Usage: [STATEMENTS=tool_call] instructions.sh POSTGRES_BIN_DIR DEVART_PROGRAM [PROJECTS]
set -euo pipefail

bin=${1:?the directory of a Postgres with pg_devart}
devart=$(realpath "${2:?the devart program of the same version}")
fill=$(sed "s/[$]PROJECTS/${3:-1}/g; s/[$]TASKS/20000/g" "$(dirname "$0")/sql/projects.sql")
dir=$(mktemp -d)
cd "$dir"

as_server=(env)
if [ "$(id -u)" = 0 ]; then
    chown postgres .
    as_server=(runuser -u postgres --)
fi
control() { "${as_server[@]}" "$bin/pg_ctl" --silent -D data -l log "$@"; }
trap 'control stop 2>/dev/null || true; rm -rf "$dir"' EXIT

"${as_server[@]}" "$bin/initdb" --no-sync -A trust -U postgres -E UTF8 data >/dev/null
printf '%s\n' "shared_preload_libraries = pg_devart" "fsync = off" "listen_addresses = ''" \
    "unix_socket_directories = '$dir'" >>data/postgresql.conf
control start
url="postgresql://postgres@/postgres?host=$dir"
DATABASE_URL=$url "$devart" migrate >/dev/null
"$bin/psql" -Xq -v ON_ERROR_STOP=1 "$url" -c "$fill" -c "vacuum analyze"
control stop

claim_and_complete() {
    echo "prepare claim (text) as select set_config('b.task', task_id::text, false)," \
        "set_config('b.lease', lease_token::text, false) from devart.claim_next_task(md5(\$1)::uuid)"
    echo "prepare complete as select status as result from devart.complete_task(" \
        "current_setting('b.task')::uuid, current_setting('b.lease')::uuid)"
    for n in $(seq "$1"); do
        printf "execute claim ('%s')\nexecute complete\n" $((n % 200 + 1))
    done
}

create_task() {
    echo "prepare create_task as select (devart.create_task('bench')).id as result"
    for n in $(seq "$1"); do
        echo "execute create_task"
    done
}

# Each task makes five calls with the effect once.
tool_call() {
    echo "prepare claim as select set_config('b.task', task_id::text, false)," \
        "set_config('b.lease', lease_token::text, false) from devart.claim_next_task(md5('1')::uuid)"
    echo "prepare complete as select devart.complete_task(" \
        "current_setting('b.task')::uuid, current_setting('b.lease')::uuid)"
    echo "prepare call (text) as select devart.finish_tool_call(t, l, call_id, 'true') as result" \
        "from cast(current_setting('b.task') as uuid) t, cast(current_setting('b.lease') as uuid) l," \
        "devart.begin_tool_call(t, l, \$1, '{}', 1, 'once')"
    for n in $(seq $(($1 / 5))); do
        echo "execute claim"
        printf "execute call ('%s')\n" a b c d e
        echo "execute complete"
    done
}

# Takes the function that prints the statements, and how many times they run.
count() {
    rm -rf copy
    cp -a data copy
    "$1" "$2" | "${as_server[@]}" valgrind --tool=cachegrind --cache-sim=no \
        --cachegrind-out-file=counts "$bin/postgres" --single -D copy postgres >output 2>errors
    if [ "$(grep -c 'result = ' output)" != "$2" ] || grep -q ERROR errors; then
        head -n 20 errors >&2
        return 1
    fi
    sed -n 's/^summary: //p' counts
}

# The difference leaves out the start and each agent's first claim.
for statements in ${STATEMENTS:-claim_and_complete create_task tool_call}; do
    short=$(count "$statements" 200)
    long=$(count "$statements" 600)
    echo "$statements $(((long - short) / 400))"
done
