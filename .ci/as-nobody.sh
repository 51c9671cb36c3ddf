#!/usr/bin/env bash
# Usage: .ci/as-nobody.sh FOLDER COMMAND...
# Runs a command as an ordinary user. Root runs it as nobody, who may be unable to reach the checkout and so gets a copy in FOLDER.
set -euo pipefail
home=$1
shift
[ "$(id -u)" -eq 0 ] || exec "$@"

mkdir "$home"
cp -a . "$home/ippool"
chown -R nobody:nogroup "$home"
chmod 711 "$(dirname "$home")"
exec setpriv --reuid=nobody --regid=nogroup --clear-groups env --ignore-environment --chdir="$home/ippool" \
  HOME="$home" PATH="$(dirname "$(command -v node)"):/usr/bin:/bin" CI="${CI:-}" IPPOOL_SEED="${IPPOOL_SEED:-1}" "$@"
