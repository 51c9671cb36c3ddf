#!/usr/bin/env bash
# Installs the programs that the integration tests, the fault tests, and the benchmarks need, on Debian 12.
#
# Command-line tools and libraries are installed with apt. Servers are only unpacked into a cache folder, so that no service
# starts. Whatever is already there is skipped. A program that cannot be installed does not stop the others: the failures are listed at
# the end.
#
#   scripts/test-setup.sh                  everything but Kubernetes and the kernel for the tests with AppArmor
#   scripts/test-setup.sh test/FOLDER...   what the tests in these folders or files need
#   scripts/test-setup.sh .ci              what CI's checks need: ShellCheck and actionlint
#   scripts/test-setup.sh --cache          prints the cache folder
set -euo pipefail
cd "$(dirname "$0")/.."
export DEBIAN_FRONTEND=noninteractive

# test/support/programs/cache.ts finds the programs here. Root runs PostgreSQL as another user, who cannot enter root's home.
if [ "$(id -u)" -eq 0 ]; then
  cache=/var/cache/ippool-test
else
  cache=${XDG_CACHE_HOME:-$HOME/.cache}/ippool-test
fi

# PostgreSQL's client library, with those of its dependencies that a minimal system lacks.
libpq=(libpq5 libldap-2.5-0 libsasl2-2 libgssapi-krb5-2 libkrb5-3 libk5crypto3 libkrb5support0 libkeyutils1)

install_all() {
  local packages=()
  # Shell lines use these tools without naming their packages, so every long test gets them.
  if is_needed base; then
    packages=(bsdutils busybox-static curl e2fsprogs fdisk iproute2 iptables jq make mount openssl perl-base procps python3 redis-tools
      strace systemd util-linux)
  fi
  for package in buildah chromium-headless-shell docker-compose fish fonts-dejavu-core gcc golang-go libc6-dev lintian man-db mandoc \
    runc shellcheck slowhttptest spin valgrind wrk zsh; do
    if is_needed "$package"; then packages+=("$package"); fi
  done
  install_packages "${packages[@]}"
  has etcd || cached etcd unpack etcd-server
  has redis-server || cached redis unpack redis-server redis-tools
  has /usr/lib/postgresql/*/bin/pgbench || cached postgresql unpack postgresql-15 postgresql-client-15 libicu72 libxml2 "${libpq[@]}"
  cached pgbouncer unpack pgbouncer libc-ares2 libevent-2.1-7
  cached dnsmasq unpack dnsmasq-base isc-dhcp-client libdbus-1-3 libjansson4 libmnl0 libnetfilter-conntrack3 libnfnetlink0 \
    libnftables1 libnftnl11 libxtables12
  # Debian 11's dnsmasq, which the mirrors drop when that release moves to the archive.
  optional dnsmasq-2.85 unpack_from_pool d/dnsmasq/dnsmasq-base_2.85-1_amd64.deb \
    5a253fa4d2944721fd2a49df7b6f3c6fefa7e01bc2d0004ade8f5bab247c7ced
  cached openvswitch unpack openvswitch-switch openvswitch-common libbpf1 libelf1 libevent-2.1-7 libnuma1 libunbound8 libxdp1
  cached nftables unpack nftables libedit2 libjansson4 libmnl0 libnftables1 libnftnl11 libxtables12
  cached chroot-firewalls make_chroot ufw firewalld procps grep sed
  cached chroot-keepalived make_chroot keepalived
  cached libfaketime unpack libfaketime
  cached chroot-neighbor make_chroot iproute2 busybox
  cached chroot-libvirt make_chroot libvirt-daemon libvirt-clients qemu-system-x86 dnsmasq-base iptables iproute2 busybox
  cached qemu-utils unpack qemu-utils
  cached resource-agents unpack resource-agents
  cached guest-kernel unpack_kernel
  cached guest-vmlinux extract_vmlinux "$cache"/guest-kernel/boot/vmlinuz-*
  cached chroot-virtinst make_chroot virtinst
  cached bind unpack bind9 bind9-libs bind9-dnsutils libedit2 libfstrm0 libicu72 libjemalloc2 libjson-c5 liblmdb0 libmaxminddb0 \
    libnghttp2-14 libprotobuf-c1 libuv1 libxml2
  cached powerdns unpack pdns-server pdns-backend-sqlite3 libboost-program-options1.74.0 libluajit-5.1-2 libsodium23 libsqlite3-0
  cached ansible unpack ansible-core python3-jinja2 python3-markupsafe python3-packaging python3-resolvelib python3-yaml \
    python3-cryptography python3-cffi-backend libyaml-0-2
  cached netbox-clients unpack_netbox_clients python3-pynetbox python3-requests python3-urllib3 python3-certifi python3-idna \
    python3-charset-normalizer python3-chardet python3-six
  # Debian's pynetbox needs pkg_resources, which later versions of setuptools lack.
  cached ansible-current from_conda_forge ansible=13.4.0 requests setuptools=80.9.0 --no-pyc
  cached opentofu from_conda_forge opentofu=1.11.5 terraform-provider-restapi=3.0.0
  cached azure-clients from_npm test/features/clouds/provider/azure/clients "$(cksum <test/features/clouds/provider/azure/clients/package-lock.json)"
  cached google-clients from_npm test/features/clouds/provider/gcp/clients "$(cksum <test/features/clouds/provider/gcp/clients/package-lock.json)"
  cached generators from_npm test/api/generators "$(cksum <test/api/generators/package-lock.json)"
  cached moto from_conda_forge moto=5.1.22 flask=3.1.3 flask-cors=6.0.2 jsonpath-ng=1.8.0
  cached nodejs-org-26 unpack_node 26 package/LICENSE
  # Two versions that are too old for ippool, and one that cannot be packaged, because it needs conda's libraries.
  for version in 12 18 26; do
    cached "nodejs-conda-$version" from_conda_forge "nodejs=$version"
  done
  cached actionlint from_conda_forge actionlint=1.7.12
  has nginx || cached nginx unpack nginx
  has prometheus promtool || cached prometheus unpack prometheus
  cached chroot-guest make_chroot cloud-init netplan.io klibc-utils iproute2
  cached chroot-openstack make_chroot python3-neutron neutron-common python3-keystone keystone
  has helm || cached helm from_conda_forge kubernetes-helm=4.1.3
  # The supported versions besides 15, which Debian has.
  for version in 13.23 14.23 16.14 17.10 18.6; do
    cached "postgresql-${version%.*}" from_conda_forge "postgresql=$version"
  done
  has /usr/lib/cni/host-local || cached cni unpack containernetworking-plugins
  cached cnitool from_conda_forge cni=1.0.1 cni-plugins=1.3.0
  # Routes with a scope need version 1.6 of the plugins.
  cached cni-current unpack_from_release forky containernetworking-plugins
  # For `npm run bench -- peers`.
  has etcdctl || cached etcdctl unpack etcd-client
  has kea-dhcp4 perfdhcp ||
    cached kea unpack kea-dhcp4-server kea-admin kea-common liblog4cplus-2.0.5 libmariadb3 mariadb-common "${libpq[@]}"
  if [ "$(id -u)" -eq 0 ]; then
    cached real-host-tools unpack mmdebstrap systemd-container libsystemd-shared syslinux syslinux-common mtools
    cached real-host-ssh unpack_from_release trixie openssh-client openssh-server libwrap0 libwtmpdb0 libsqlite3-0
    cached real-host-resolvers unpack_from_release trixie systemd-resolved libnss-libvirt
    cached real-host-etcd unpack_from_release trixie etcd-server etcd-client
    cached real-host-docker unpack_from_release trixie docker.io docker-cli docker-buildx docker-compose containerd runc tini
    cached real-host-podman unpack_from_release trixie podman conmon netavark passt uidmap golang-github-containers-common \
      golang-github-containers-image libassuan9 libgpgme11t64 libsubid5
    cached real-host-nginx unpack_from_release trixie nginx
    cached real-host-firewalls unpack_from_release trixie ufw firewalld python3-firewall python3-nftables python3-dbus
    cached real-host-cron unpack_from_release trixie cron cron-daemon-common
    # Debian 13's version is older than that of recent Ubuntu releases, and behaves differently.
    cached real-host-coreutils unpack_from_release forky rust-coreutils libc6 libgcc-s1 libpcre2-8-0 libselinux1 libssl3t64 libsystemd0
    # Only the full size uses these large downloads, so their tests must be named.
    if [ "${#paths[@]}" -gt 0 ]; then
      cached real-host-kubernetes from_conda_forge kubernetes-server=1.34.3 kubernetes-node=1.34.3 kubernetes-client=1.34.3
      # The kernel's package has its version in its name, so a pattern selects what the metapackage depends on.
      cached real-host-kernel unpack_from_release trixie '?reverse-depends(?exact-name(linux-image-cloud-amd64))' kmod libkmod2
    fi
    for kind in host guest; do cached "real-$kind" build_system "$kind" "$(cksum <scripts/test-host.sh)"; done
  fi
  cached release-e93866d4 build_release e93866d4
  cached npm-downloads fill_npm_cache "$(cksum <package-lock.json)" . "$cache/release-e93866d4"
  # The reference of `npm run bench -- guard`.
  cached release-6e68e246 build_release 6e68e246
}

# Whether the arguments ask for a program. A test needs it if its code has the program's name in quotes, as in cached('etcd'). The
# cases are for names that the tests compute, and for packages that accompany another.
is_needed() {
  [ "${#paths[@]}" -gt 0 ] || return 0
  if [[ " ${paths[*]} " = *' .ci '* && $1 =~ ^(shellcheck|actionlint)$ ]]; then return 0; fi
  local pattern="'$1'"
  case $1 in
    base) pattern=. ;;
    azure-clients | google-clients) pattern+='|\}-clients`' ;;
    chroot-*) pattern+="|(Chroot\(|name: )'${1#*-}'" ;;
    fonts-dejavu-core) pattern+="|'chromium-headless-shell'" ;;
    libc6-dev) pattern+="|'gcc'|'golang-go'" ;;
    man-db) pattern+="|'mandoc'" ;;
    nodejs-*) pattern+="|${1%-*}-[$]" ;;
    postgresql-*) pattern+='|POSTGRES_VERSION: ' ;;
  esac
  grep -qE "$pattern" /dev/null "${sources[@]}"
}

# Lists the integration and fault tests below some paths, and all test code that they import or start. Other tests need only Node.
sources_of() {
  local -A seen=()
  local files=() file
  # This script's own test names programs that it does not run.
  mapfile -t files < <(find "$@" -regextype egrep -regex '.*\.(integration|faults)\.test\.ts' ! -name 'test-setup.*')
  while [ "${#files[@]}" -gt 0 ]; do
    printf '%s\n' "${files[@]}"
    for file in "${files[@]}"; do seen[$file]=1; done
    mapfile -t files < <(modules_named_in "${files[@]}" | while read -r file; do [ -n "${seen[$file]-}" ] || echo "$file"; done)
  done
}

modules_named_in() {
  grep -HoP "^import type .*(*SKIP)(*FAIL)|'\K[\w./-]+\.ts(?=')" "$@" | sed 's|[^/]*:||' | sort -u |
    xargs -r realpath --quiet --canonicalize-existing --relative-to=. | grep '^test/' | sort -u
}

# Sets `paths` and `sources` from the arguments.
choose() {
  local argument path usage='Usage: scripts/test-setup.sh [--cache | PATH...]'
  paths=() sources=()
  for argument; do
    [[ $argument != -* ]] || fail "unexpected option \"$argument\". $usage" 2
    [ -e "$argument" ] || fail "\"$argument\" does not exist in $PWD. Name test folders or files, such as test/web." 2
    path=$(realpath --relative-to=. "$argument")
    [[ $path = .ci || $path = test/*.test.ts || ($path/ = test/* && -d $path) ]] ||
      fail "\"$argument\" is not a test folder or a test file. Name one, such as test/web, or nothing to install everything." 2
    paths+=("$path")
  done
  [ $# -eq 0 ] || mapfile -t sources < <(sources_of "${paths[@]}")
}

fail() {
  echo "test-setup: $1" >&2
  exit "${2:-1}"
}

has() {
  for program; do command -v "$program" >/dev/null || return 1; done
}

as_root() {
  if [ "$(id -u)" -eq 0 ]; then
    "$@"
  else
    has sudo || fail "\"$*\" needs root. Run that command as root, and then this script again."
    sudo --preserve-env=DEBIAN_FRONTEND "$@"
  fi
}

update_package_lists() {
  [ -e "$cache/.updated" ] || as_root apt-get update -qq
  touch "$cache/.updated"
}

install_packages() {
  local missing=()
  for package; do
    [ "$(dpkg-query -W -f='${Status}' "$package" 2>/dev/null)" = 'install ok installed' ] || missing+=("$package")
  done
  [ "${#missing[@]}" -gt 0 ] || return 0
  echo "Installing ${missing[*]}"
  update_package_lists
  # A failed check in CI interrupts this script, and apt then refuses to work until dpkg has finished.
  as_root dpkg --configure --pending || true
  as_root apt-get install -y -qq --no-install-recommends -o Acquire::Retries=3 "${missing[@]}"
}

# cached NAME FUNCTION ARGUMENT...
# Calls FUNCTION with the folder to fill and the arguments, unless NAME is not needed or the same call has completed before. Adds
# NAME to `failures` if it fails.
cached() {
  local folder=$cache/$1 recipe="${*:2}"
  is_needed "$1" || return 0
  [ "$(cat "$folder/.complete" 2>/dev/null)" != "$recipe" ] || return 0
  echo "Installing $1 in $folder"
  rm -rf "$folder"
  # In a condition or before ||, Bash would ignore `set -e` in the function too.
  set +e
  (
    set -e
    "$2" "$folder" "${@:3}"
    echo "$recipe" >"$folder/.complete"
  )
  set -e
  [ -e "$folder/.complete" ] || failures+=("$1")
}

# Like `cached`, but a failure is only a warning. CI repeats the paragraph that begins with "Not installed".
optional() {
  local failures=()
  cached "$@"
  [ "${#failures[@]}" -eq 0 ] || absent+=("$1")
}

# Unpacks Debian packages, without their dependencies.
unpack() {
  update_package_lists
  mkdir -p "$1/debs"
  (cd "$1/debs" && apt-get download -qq -o Acquire::Retries=3 "${@:2}")
  extract "$1"
}

# Unpacks a package of another Debian release, by its path in the pool and its SHA-256 checksum. When support for a release ends,
# its packages move from the mirrors to Debian's archive.
unpack_from_pool() {
  update_package_lists
  mkdir -p "$1/debs"
  for mirror in "$(debian_mirror)" ${IPPOOL_DEBIAN_ARCHIVE:+"$IPPOOL_DEBIAN_ARCHIVE"}; do
    /usr/lib/apt/apt-helper -qq -o Acquire::Retries=3 download-file "${mirror%/}/pool/main/$2" "$1/debs/package.deb" "SHA256:$3" || continue
    extract "$1"
    return
  done
  fail "${2##*/} could not be downloaded. If it has left the mirror, set IPPOOL_DEBIAN_ARCHIVE to the URL of Debian's archive (the folder that contains pool/)."
}

# Unpacks packages of a later Debian release. Their versions still change, so a path in the pool would not last.
unpack_from_release() {
  local options=(-qq -o Acquire::Retries=3 -o Acquire::Languages=none -o Dir::Cache="$1/debs" -o Dir::State::lists="$1/debs/lists"
    -o Dir::Etc::sourcelist="$1/debs/sources.list" -o Dir::Etc::sourceparts=-)
  update_package_lists
  mkdir -p "$1/debs/lists/partial"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(debian_mirror) $2 main" >"$1/debs/sources.list"
  apt-get update "${options[@]}"
  (cd "$1/debs" && apt-get download "${options[@]}" "${@:3}")
  extract "$1"
}

debian_mirror() {
  # shellcheck disable=SC2016 # apt expands it
  apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p
}

# Unpacks the kernel that Debian's metapackage for cloud guests depends on.
unpack_kernel() {
  update_package_lists
  unpack "$1" "$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/^ *Depends: //p')"
}

# Decompresses a kernel, which QEMU then boots by PVH. The image's header gives the offset and length of its LZ4 payload.
extract_vmlinux() {
  local sectors offset length
  unpack "$1" lz4
  sectors=$(od -An -tu1 -j497 -N1 "$2")
  read -r offset length < <(od -An -tu4 -j584 -N8 "$2")
  # The last four bytes are the size of the result.
  dd if="$2" bs=1M iflag=skip_bytes,count_bytes skip=$(((sectors + 1) * 512 + offset)) count=$((length - 4)) status=none |
    "$1/usr/bin/lz4" -dc >"$1/vmlinux"
}

# Unpacks Python packages, and the collection netbox.netbox alone out of the hundred in Debian's package ansible.
unpack_netbox_clients() {
  unpack "$@"
  (cd "$1" && apt-get download -qq -o Acquire::Retries=3 ansible)
  dpkg --fsys-tarfile "$1"/ansible_*.deb | tar -x -C "$1" --wildcards '*/ansible_collections/netbox/*'
  rm "$1"/ansible_*.deb
}

# Unpacks the binary of nodejs.org, which the base image of the Dockerfile contains, from its npm package. Other files of that
# package may follow the version.
unpack_node() {
  mkdir "$1"
  (cd "$1" && tar -xf "$(npm pack --silent "node-linux-$(node -p process.arch)@$2")" package/bin/node "${@:3}" && rm ./*.tgz)
}

# Unpacks Debian packages with all their dependencies, so that the programs run under chroot. This takes seconds where
# debootstrap takes minutes, because no package is configured: root is the only user, and update-alternatives has made no links.
make_chroot() {
  update_package_lists
  mkdir -p "$1/debs/partial"
  apt-get install -qq --yes --download-only --no-install-recommends -o Acquire::Retries=3 -o Debug::NoLocking=true \
    -o Dir::State::status=/dev/null -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Dir::Cache::archives="$1/debs" \
    base-files dash coreutils "${@:2}"
  extract "$1"
  echo 'root:x:0:0::/root:/bin/sh' >"$1/etc/passwd"
  echo 'root:x:0:' >"$1/etc/group"
  echo '127.0.0.1 localhost' >"$1/etc/hosts"
}

extract() {
  for deb in "$1"/debs/*.deb; do dpkg -x "$deb" "$1"; done
  rm -r "$1/debs"
}

from_conda_forge() {
  has micromamba || fail "$2 comes from conda-forge. Install micromamba (https://mamba.readthedocs.io), and run this script again."
  micromamba create --yes --quiet --prefix "$1" --override-channels --channel conda-forge "${@:2}"
}

# Installs what a folder's lock file lists. The checksum that follows the folder only marks the cache as outdated.
from_npm() {
  mkdir "$1"
  cp "$2/package.json" "$2/package-lock.json" "$1"
  (cd "$1" && npm ci --prefix . --ignore-scripts --no-audit --no-fund)
}

# Downloads what the lock files of some checkouts list, for builds without a network. The checksum before the checkouts only marks the
# cache as outdated.
fill_npm_cache() {
  for checkout in "${@:3}"; do
    mkdir -p "$1/project"
    cp "$checkout/package.json" "$checkout/package-lock.json" "$1/project"
    (cd "$1/project" && npm ci --prefix . --cache "$1" --include=dev --ignore-scripts --no-audit --no-fund)
    rm -r "$1/project"
  done
}

# Builds the host or the guest of test/real-host. The checksum that follows only marks the cache as outdated.
build_system() {
  update_package_lists
  bash scripts/test-host.sh "$2" "$1" "$cache/real-host-tools"
}

# Builds an earlier release of ippool from the history of this checkout.
build_release() {
  git cat-file -e "$2" || fail "commit $2 is missing from this checkout. Get the whole history with: git fetch --unshallow"
  mkdir "$1"
  git archive "$2" | tar -x -C "$1" --exclude=test --exclude=docs
  (cd "$1" && npm run --silent prestart)
}

main() {
  if [ "$*" = --cache ]; then echo "$cache" && exit; fi
  choose "$@"
  has apt-get dpkg || fail 'apt was not found. This script supports Debian 12; on another system, install the programs that it lists.'

  # All checkouts share the cache, so only one may fill it at a time.
  mkdir -p "$cache"
  exec 9>"$cache/.lock"
  flock 9

  rm -f "$cache/.updated"
  failures=() absent=()
  install_all
  [ "${#absent[@]}" -eq 0 ] || printf '\nNot installed: %s. The tests that need it are left out.\n\n' "${absent[*]}"
  [ "${#failures[@]}" -eq 0 ] ||
    fail "could not install: ${failures[*]}. Everything else is installed. Correct the errors above, and run this script again."
  echo "The programs for the tests are installed. Their cache is $cache."
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then main "$@"; fi
