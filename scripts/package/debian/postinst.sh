#!/bin/sh
# Moves an existing setup to this version, and brings back the units that a removal has disabled. On a host without a setup, nothing is
# started or enabled.
set -e

# preinst writes the first file, and prerm the second.
guard=/usr/lib/systemd/system/ippool.service.d/copy-data.conf
disabled=/var/lib/ippool-package/disabled-units

# Exit code 101 of policy-rc.d forbids an action; see invoke-rc.d(8).
may_restart() {
  [ -x /usr/sbin/policy-rc.d ] || return 0
  for unit in ippool.service ippool-agent.service; do
    /usr/sbin/policy-rc.d $unit restart || [ $? != 101 ] || return 1
  done
}

# At a first installation, dpkg passes no former version.
is_new=false
if [ "$1" = configure ] && [ -z "$2" ] && [ ! -d /etc/ippool ] && [ ! -e /var/lib/ippool ]; then is_new=true; fi

# Also at the first installation of the package, which may replace an installation by npm.
if [ "$1" = configure ] && [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  if may_restart; then
    # The full path, because an older ippool in /usr/local/bin comes first on the PATH.
    if $is_new; then
      steps=$(/usr/bin/ippool setup upgrade)
      [ "$steps" = 'Nothing to do.' ] || printf '%s\n' "$steps"
    else
      /usr/bin/ippool setup upgrade
    fi
    if [ -e $guard ]; then
      rm $guard
      rmdir --ignore-fail-on-non-empty "${guard%/*}"
      systemctl daemon-reload
    fi
  elif [ -e $guard ] || [ -d /etc/ippool ]; then
    echo 'ippool: policy-rc.d forbids a restart. To finish the upgrade, run: /usr/bin/ippool setup upgrade' >&2
  fi
fi

if [ -e $disabled ] && { [ "$1" = configure ] || [ "$1" = abort-remove ]; }; then
  sort --unique $disabled | while read -r unit; do
    # A unit that is masked, or does not start, must not leave the package half installed.
    systemctl --quiet enable "$unit" || continue
    if [ -d /run/systemd/system ]; then deb-systemd-invoke start "$unit" || true; fi
  done
  rm -r "${disabled%/*}"
fi

if $is_new; then
  echo 'Next, on a hypervisor, run "ippool setup libvirt" or "ippool setup proxmox". For the service alone, run "ippool setup server".'
fi
