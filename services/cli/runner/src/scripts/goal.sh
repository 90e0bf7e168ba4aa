# shellcheck shell=bash disable=SC2016,SC2034,SC2064,SC2089,SC2090,SC2317,SC2329
# Runs the goal $2, and appends to the file $1 what its exit code may hide.
devart_file=$1 devart_shell=''

# Runs a command of the goal. $1 has the letters that goal.rs explains.
devart_run() {
    local devart_role=$1 devart_status=0
    shift
    [[ $devart_role != *f* ]] || echo opened >>"$devart_file"
    if [[ $devart_role == *e* ]]; then
        devart_run_untraced "$@" || devart_status=$?
    else
        "$@" || devart_status=$?
    fi
    case $devart_status:$devart_role in
        0:* | 141:*p* | 1:*n*) return 0 ;;
        *w*) echo "failed $devart_status $1" >>"$devart_file" ;;
    esac
    [[ $devart_role == *a* ]] || devart_note_missing_script "$@"
    return "$devart_status"
}

# Turns any failure of a program that has started into a 1.
devart_run_untraced() {
    local devart_file=/dev/null devart_status=0
    "$@" || devart_status=$?
    case $devart_status in 0 | 126 | 127) return "$devart_status" ;; esac
    return 1
}

# Bash expands this before it opens a command's files. It leaves $? as it is.
devart_opening() {
    local status=$?
    echo opening >>"$devart_file"
    return "$status"
}

# An interpreter that cannot find its script exits like one whose script has failed.
devart_note_missing_script() {
    local interpreters='^(python[0-9.]*|node|sh|bash|ruby|perl|php)$' devart_first=$1
    until [[ $# == 0 || ${1##*/} =~ $interpreters ]]; do
        # These lead to another program, and leave the directory as it is.
        [[ $1 =~ ^(env|timeout|uv|poetry|run|[0-9]+[smh]?|[A-Za-z_0-9]+=.*)$ ]] || return 0
        shift
    done
    local program=${1:-}
    while [[ $# -gt 1 ]]; do
        shift
        case ${program##*/}:$1 in
            *:-W | *:-X | *sh:-*o | node:-r | node:--import | node:--require) shift ;;
            python*:-m)
                # After `uv run` or the like, it is another interpreter.
                [[ $devart_first != "$program" ]] || devart_run_untraced "$program" -c \
                    'import importlib.util as u, sys; sys.exit(not u.find_spec(sys.argv[1]))' "${2%%.*}" ||
                    echo "module $2" >>"$devart_file"
                return 0
                ;;
            # These take the program from elsewhere.
            *:- | *:-c | *sh:-[a-z]*c | *sh:-s | python*:-m* | node:--eval | node:--run) return 0 ;;
            node:-[ep] | ruby:-e | perl:-*e | php:-r | *:*[*?]*) return 0 ;;
            *:-*) ;;
            *)
                [[ -e $1 || -e $1.js ]] || echo "missing $1" >>"$devart_file"
                return 0
                ;;
        esac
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
