#!/bin/sh
# The settings, the data, and the backups stay, even after a purge: guests may still use the addresses recorded there.
set -e

case $1 in
  remove | abort-install)
    rm -f /usr/lib/systemd/system/ippool.service.d/copy-data.conf
    rmdir /usr/lib/systemd/system/ippool.service.d 2>/dev/null || true
    if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi
    ;;
  purge)
    rm -rf /var/lib/ippool-package
    if [ -d /var/lib/ippool ]; then
      echo 'ippool: /var/lib/ippool, the backups, and the settings in /etc are kept. A new installation will use them.'
    fi
    ;;
esac

# An agent that was set up by hand leaves its tables in nftables behind.
if [ "$1" = remove ] && command -v nft >/dev/null; then
  for table in ippool ippool_dhcp ippool_leases; do
    nft delete table bridge "$table" 2>/dev/null || true
  done
fi
