#!/bin/sh
# Runs a command. $1: its mark, by which it is found again; after it the command. What that writes
# goes into the log of the sandbox, too.
export DEVART_COMMAND="$1"
out=/run/devart/$1.out
err=/run/devart/$1.err
log=/proc/1/fd/1
shift
# containerd reports the exit code only when all input has been read.
finish() {
    cat >/dev/null 2>&1
    exit "$1"
}
if ! { printf '$ %s\n' "$*" >>$log && mkfifo "$out" "$err"; } 2>/dev/null; then
    (exec "$@")
    finish $?
fi
# All in a sandbox are asked to end at once. What the command then still writes counts.
trap : TERM
copy() {
    trap '' TERM
    exec tee -a $log
}
# What this shell itself has to say is nobody's business.
exec 3>&2 2>/dev/null
copy <"$out" &
copy_of_out=$!
copy <"$err" >&3 &
copy_of_err=$!
# The readers 6 and 7 keep the pipes open after the copies have ended.
exec 4>"$out" 5>"$err"
exec 6<"$out" 7<"$err"
(exec "$@") >&4 2>&5 3>&- 4>&- 5>&- 6<&- 7<&-
exit_code=$?
exec 4>&- 5>&-
rm -f "$out" "$err"
# What the command has left in the background may hold its output open for ever.
(
    sleep 2
    kill -KILL "$copy_of_out" "$copy_of_err"
) >/dev/null 3>&- &
patience=$!
wait "$copy_of_out" "$copy_of_err"
kill "$patience"
# From now on, the output of background processes goes only to the log.
cat <&6 >>$log 3>&- &
cat <&7 >>$log 3>&- &
finish "$exit_code"
