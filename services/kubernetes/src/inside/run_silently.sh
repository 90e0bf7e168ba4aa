#!/bin/sh
# Like run.sh, without a log: for archives.
export DEVART_COMMAND="$1"
shift
(exec "$@")
exit_code=$?
cat >/dev/null 2>&1
exit "$exit_code"
