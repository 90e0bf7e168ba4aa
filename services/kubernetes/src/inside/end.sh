#!/bin/sh
# Kills a command and its descendants. $1: its mark.
#
# The runtime gives each command a session. This kills every process that has the mark, and every
# process in the session of one, which covers those that have cleared their environment.

# Sets $session to that of the process $1. The fields follow its name, which may contain anything.
read_session() {
    stat=
    while read -r line; do stat=$line; done 2>/dev/null <"$1/stat"
    # shellcheck disable=SC2086
    set -- ${stat##*)}
    session=${4:-0}
}

read_session /proc/1
spared=" 0 $session "
read_session /proc/$$
spared="$spared$session "
sessions=
for _ in 1 2 3; do
    for process in /proc/[0-9]*; do
        [ "$process" != /proc/$$ ] || continue
        read_session "$process"
        case "$sessions " in
        *" $session "*) ;;
        *) grep -qs "$1" "$process/environ" "$process/cmdline" || continue ;;
        esac
        case $spared in *" $session "*) ;; *) sessions="$sessions $session" ;; esac
        kill -KILL "${process#/proc/}"
    done
done
rm -f /run/devart/"$1".*
