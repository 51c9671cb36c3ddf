#!/usr/bin/env bash
# Usage: .ci/as-nobody.sh FOLDER COMMAND...
# Runs a command as an ordinary user. Root runs it as nobody, who may be unable to reach the checkout and so gets a copy in FOLDER.
# The test results of that copy end up in .test-results/nobody.
set -euo pipefail
home=$1
shift
[ "$(id -u)" -eq 0 ] || exec "$@"

mkdir -p "$home/ippool"
# The command builds dist/ itself, as in a new clone.
find . -mindepth 1 -maxdepth 1 ! -name dist ! -name .test-results -exec cp -a -t "$home/ippool" {} +
chown -R nobody:nogroup "$home"
chmod 711 "$(dirname "$home")"

keep_results() {
  rm -rf .test-results/nobody
  [ -d "$home/ippool/.test-results" ] || return 0
  mkdir -p .test-results
  cp -r "$home/ippool/.test-results" .test-results/nobody
}
trap keep_results EXIT
# The command gets these signals too, and must clean up before this script ends.
trap : INT TERM
setpriv --reuid=nobody --regid=nogroup --clear-groups env --ignore-environment --chdir="$home/ippool" \
  HOME="$home" PATH="$(dirname "$(command -v node)"):/usr/bin:/bin" CI="${CI:-}" IPPOOL_SEED="${IPPOOL_SEED:-1}" "$@"
