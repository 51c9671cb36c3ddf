#!/bin/sh
# The settings, the data, and the backups stay, even after a purge: guests may still use the addresses recorded there.
set -e

if [ "$1" = remove ] && [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
fi
