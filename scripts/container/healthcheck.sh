#!/bin/sh
# The HEALTHCHECK of the container image. It finds the address or the Unix socket on which the processes of this container listen,
# wherever it was set: by a flag, a variable, or a file.

# What wget cannot do. Not for every port: a second Node takes 40 MB of RAM meanwhile. The certificate need not name this address,
# and nothing secret is sent.
ask() {
  timeout 2 node -e '
    const [protocol, url, socketPath] = process.argv.slice(1);
    const { get } = require("node:" + protocol);
    get(url, { socketPath, rejectUnauthorized: false }, ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1));
  ' "$@" 2>/dev/null
}

# shellcheck disable=SC2012 # find prints no targets of links, and these names are numbers
where=$(ls -l /proc/[0-9]*/fd 2>/dev/null | awk '
  /socket:/ { gsub(/.*\[|\]/, ""); ours[$0]; next }
  $4 == "0A" && $10 in ours { # 0A: listening
    split($2, address, ":")
    host = address[1] # IPv4: backwards
    if (length(host) != 8 || host == "00000000") host = "0100007F"
    print "0x" substr(host, 7), "0x" substr(host, 5, 2), "0x" substr(host, 3, 2), "0x" substr(host, 1, 2), "0x" address[2]
    exit
  }
  $4 == "00010000" && $7 in ours { print $8; exit } # a socket that listens, with its path
' - /proc/net/tcp /proc/net/tcp6 /proc/net/unix)
case $where in
  */*) ask http http://localhost/readyz "$where" ;;
  *)
    # shellcheck disable=SC2086 # five numbers
    where=$(printf '%d.%d.%d.%d:%d' ${where:-127 0 0 1 "${IPPOOL_PORT:-8080}"})
    # With TLS, the first request is refused.
    timeout 1 wget -q -O /dev/null "http://$where/readyz" || ask https "https://$where/readyz"
    ;;
esac || exit 1
