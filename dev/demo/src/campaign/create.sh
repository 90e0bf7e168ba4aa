# shellcheck shell=sh
# Creates the repository $1 with the code $2, the test $3 and the commands $4, unless it has a commit.
git --git-dir="$1/.git" rev-parse --quiet --verify HEAD && exit
git init --quiet --initial-branch=main "$1"
cd "$1" || exit
mkdir -p .github
printf %s "$2" >clock.py
printf %s "$3" >test_clock.py
printf %s "$4" >.github/devart.yml
git add --all
git -c user.name=devart -c user.email=demo@devart.invalid commit --quiet --message='Add a clock'
