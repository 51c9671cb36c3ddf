#!/usr/bin/env bash
# Builds the systems of test/real-host. scripts/test-setup.sh calls it as root, with mmdebstrap, syslinux, and mtools unpacked in TOOLS.
#
#   test-host.sh host FOLDER TOOLS    FOLDER/root: Debian 13 with systemd and libvirt, and without Node.js
#   test-host.sh guest FOLDER TOOLS   FOLDER/disk.raw: a Debian 13 that boots by itself, and runs systemd-networkd
set -euo pipefail
kind=$1 folder=$2 tools=$3
root=$folder/root
export PATH=$tools/usr/bin:$PATH

# bootstrap PACKAGES [OPTION...]
bootstrap() {
  local mirror
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  unshare --mount --propagation private mmdebstrap --quiet --mode=root --variant=apt --include="$1" "${@:2}" \
    --keyring=/usr/share/keyrings/debian-archive-keyring.gpg --aptopt='Acquire::Retries "3"' --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/locale/*' trixie "$root" "deb $mirror trixie main"
  # Nothing in these systems may look for the outside.
  mask apt-daily.timer apt-daily-upgrade.timer systemd-timesyncd.service
  : >"$root/etc/resolv.conf"
  : >"$root/etc/apt/sources.list"
  mask fstrim.timer e2scrub_all.timer e2scrub_reap.service dpkg-db-backup.timer ldconfig.service systemd-firstboot.service
}

mask() {
  for unit; do ln -sf /dev/null "$root/etc/systemd/system/$unit"; done
}

build_host() {
  bootstrap "systemd-sysv dbus procps iproute2 iputils-ping curl openssl jq bind9-dnsutils nftables iptables busybox libatomic1
    libvirt-daemon-system libvirt-clients virtinst qemu-system-x86 qemu-utils dnsmasq-base apparmor apparmor-profiles"
  echo hv1 >"$root/etc/hostname"
  printf '127.0.0.1 localhost\n127.0.1.1 hv1\n' >"$root/etc/hosts"
  # A test host must not load profiles into the kernel that it shares with this machine.
  mask apparmor.service
  # Most domains of the tests run no system that could shut down.
  echo SHUTDOWN_TIMEOUT=1 >>"$root/etc/default/libvirt-guests"
  # libvirt probes every emulator that it finds, which takes seconds.
  rm "$root/usr/bin/qemu-system-i386"
}

build_guest() {
  # A small initial RAM disk saves much time under emulation.
  mkdir -p "$folder/initramfs/conf.d"
  printf 'MODULES=list\nCOMPRESS=zstd\nCOMPRESSLEVEL=1\n' >"$folder/initramfs/conf.d/small"
  printf '%s\n' virtio_pci virtio_blk ext4 crc32c >"$folder/initramfs/modules"
  bootstrap 'systemd-sysv udev dbus zstd linux-image-cloud-amd64' --essential-hook="cp -r '$folder/initramfs' '$root/etc/initramfs-tools'"

  printf '[Match]\nName=en*\n[Network]\nDHCP=yes\n' >"$root/etc/systemd/network/80-dhcp.network"
  chroot "$root" systemctl --quiet enable systemd-networkd
  echo guest >"$root/etc/hostname"
  echo '/dev/vda2 / ext4 rw 0 0' >"$root/etc/fstab"
  printf '[Manager]\nDefaultDeviceTimeoutSec=900\nDefaultTimeoutStartSec=900\n' >"$root/etc/systemd/system.conf"
  mask systemd-journal-catalog-update.service
  write_disk "$folder/disk.raw"
  rm -r "$root" "$folder/initramfs"
}

# The first partition is FAT with syslinux, which can be installed without mounting it. The second is the root.
write_disk() {
  local boot=$1@@1M flags='root=/dev/vda2 rw quiet mitigations=off cryptomgr.notests no_timer_check tsc=reliable'
  truncate --size 1G "$1"
  dd if="$tools/usr/lib/syslinux/mbr/mbr.bin" of="$1" conv=notrunc status=none
  printf '%s\n' 'start=1M, size=63M, type=e, bootable' 'start=64M, type=83' | sfdisk --quiet "$1"
  mformat -i "$boot" -T $((63 * 2048)) -h 64 -s 32 -H 2048 ::
  mcopy -i "$boot" "$root"/boot/vmlinuz-* ::vmlinuz
  mcopy -i "$boot" "$root"/boot/initrd.img-* ::initrd
  echo "default vmlinuz initrd=initrd $flags" | mcopy -i "$boot" - ::syslinux.cfg
  syslinux --offset $((1 << 20)) --install "$1"
  mkfs.ext4 -q -F -E offset=$((64 << 20)),nodiscard -d "$root" "$1" 960M
}

mkdir -p "$folder"
case $kind in
  host) build_host ;;
  guest) build_guest ;;
esac
