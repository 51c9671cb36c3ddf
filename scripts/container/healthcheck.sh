#!/bin/sh
# The HEALTHCHECK of the container image. It finds the address or the Unix socket on which the processes of this container listen,
# wherever it was set: by a flag, a variable, or a file.

# Docker passes the proxy settings of its client to every container, but this request stays inside.
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY

# What wget cannot do. Not for every port: a second Node takes 40 MB of RAM meanwhile. The certificate need not name this address,
# and nothing secret is sent.
ask() {
  timeout 2 node -e '
    const [protocol, url, socketPath] = process.argv.slice(1);
    const { get } = require("node:" + protocol);
    get(url, { socketPath, rejectUnauthorized: false }, ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1));
  ' "$@" 2>/dev/null
}

# The API is on the Unix socket if there is one. Otherwise it has the lowest file descriptor, because the server opens its port
# before the port of the metrics. src/process/container.ts follows the same rule.
where=$({ ls -l /proc/[0-9]*/fd; cat /proc/net/tcp /proc/net/tcp6 /proc/net/unix; } 2>/dev/null | awk '
  function byte(hex, at) { return index("123456789ABCDEF", substr(hex, at, 1)) * 16 + index("123456789ABCDEF", substr(hex, at + 1, 1)) }
  # The kernel prints the bytes of each 32-bit word in reverse order.
  function host(hex,  at, text) {
    if (hex ~ /^0+$/) return "127.0.0.1"
    if (length(hex) == 8) return byte(hex, 7) "." byte(hex, 5) "." byte(hex, 3) "." byte(hex, 1)
    for (at = 1; at < 32; at += 8) text = text ":" substr(hex, at + 6, 2) substr(hex, at + 4, 2) ":" substr(hex, at + 2, 2) substr(hex, at, 2)
    return "[" substr(text, 2) "]"
  }
  /socket:\[/ { fd = $(NF - 2); gsub(/.*\[|\]/, ""); fds[$0] = fd + 0; next }
  $4 == "0A" && $10 in fds && (found == "" || fds[$10] < lowest) { # 0A: listening
    lowest = fds[$10]
    split($2, address, ":")
    found = host(address[1]) ":" (byte(address[2], 1) * 256 + byte(address[2], 3))
  }
  $4 == "00010000" && $7 in fds { found = $8; exit } # a listening Unix socket, with its path
  END { print found }
')
case $where in
  */*) ask http http://localhost/readyz "$where" ;;
  *)
    where=${where:-127.0.0.1:${IPPOOL_PORT:-8080}}
    # With TLS, the first request is refused.
    timeout 1 wget -q -O /dev/null "http://$where/readyz" || ask https "https://$where/readyz"
    ;;
esac || exit 1
