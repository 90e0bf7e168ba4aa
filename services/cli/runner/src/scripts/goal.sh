# shellcheck shell=bash disable=SC2016,SC2034,SC2064,SC2089,SC2090
# Runs the goal $2. After each pipeline with a status other than a single 0 or 1, also in a subshell,
# it appends a line to the file $1: the depth of the subshell with the option e if that is on, $?,
# and PIPESTATUS. `!` changes only $?, so the line shows the status that it has hidden.
devart_file=$1 devart_shell='' devart_note='{ case ${PIPESTATUS[*]} in 0 | 1) ;;
    *) echo "$BASH_SUBSHELL${-//[!e]/}" "$?" "${PIPESTATUS[@]}" >>"$devart_file" ;; esac; } 2>/dev/null'
trap "$devart_note"'; { [[ $devart_shell == "$BASHPID" ]] ||
    { devart_shell=$BASHPID; trap "$devart_note" EXIT; }; } 2>/dev/null' DEBUG
trap "$devart_note" RETURN
# Without a trap, bash would replace a subshell with its only command.
trap : ERR
set -ET
eval "set --; $2

exit"
