# shellcheck shell=bash disable=SC2016,SC2034,SC2064,SC2089,SC2090,SC2317,SC2329
# Runs the goal $2, and appends to the file $1 what its exit code may hide.
devart_file=$1 devart_shell=''

# Runs a command of the goal. $1 has the letters that goal.rs explains.
devart_run() {
    local devart_role=$1 devart_status=0
    shift
    [[ $devart_role != *f* ]] || echo opened >>"$devart_file"
    "$@" || devart_status=$?
    case $devart_status:$devart_role in
        0:* | 141:*p* | 1:*n*) return 0 ;;
        *w*) echo "failed $devart_status $1" >>"$devart_file" ;;
    esac
    [[ $devart_role == *a* ]] || devart_note_missing_script "$@"
    return "$devart_status"
}

# Bash expands this before it opens a command's files. It leaves $? as it is.
devart_opening() {
    local status=$?
    echo opening >>"$devart_file"
    return "$status"
}

# An interpreter that cannot find its script exits like one whose script has failed.
devart_note_missing_script() {
    local word interpreter='' interpreters='^(python[0-9.]*|node|sh|bash|ruby|perl|php)$'
    for word; do
        if [[ -z $interpreter ]]; then
            if [[ ${word##*/} =~ $interpreters ]]; then interpreter=$word; fi
        elif [[ $word =~ ^-[a-z]*[cm]$ ]]; then
            break
        elif [[ $word != -* ]]; then
            if [[ "$interpreter $word" == "$1 $2" || $word =~ \.(py|[cm]?[jt]s|sh|rb|pl|php)$ ]] &&
                [[ ! -e $word && ! -e $word.js ]]; then
                echo "missing $word" >>"$devart_file"
            fi
            break
        fi
    done
}

# After each pipeline with a status other than a single 0 or 1, also in a subshell, a line has the
# depth of the subshell with the option e if that is on, $?, and PIPESTATUS. `!` changes only $?, so
# the line shows the status that it has hidden.
devart_note='{ case ${PIPESTATUS[*]} in 0 | 1) ;;
    *) echo "$BASH_SUBSHELL${-//[!e]/}" "$?" "${PIPESTATUS[@]}" >>"$devart_file" ;; esac; } 2>/dev/null'
trap "$devart_note"'; { [[ $devart_shell == "$BASHPID" ]] ||
    { devart_shell=$BASHPID; trap "$devart_note" EXIT; }; } 2>/dev/null' DEBUG
trap "$devart_note" RETURN
# Without a trap, bash would replace a subshell with its only command.
trap : ERR
set -ET
eval "set --; $2

exit"
