#!/bin/sh
# Moves an existing setup to this version. On a host without one, nothing is started or enabled.
set -e

# Also at the first installation of the package, which may replace an installation by npm.
if [ "$1" = configure ] && [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  # The full path, because an older ippool in /usr/local/bin comes first on the PATH.
  /usr/bin/ippool setup upgrade
fi
