# Runs one ippool server. If you already have the image, remove the `build` line. Otherwise, run this in a clone of
# the repository. Start the server, and allocate an address:
# docker compose -f config/compose.yaml up -d
# curl -H 'Content-Type: application/json' -d '{"vm_id":"vm-1"}' http://127.0.0.1:8080/api/v1/ip/allocate
#
# The data is in the volume config_ippool-data, which is named after this file's folder. It is not the volume of
# `docker run`. To carry a pool over, and for backups and upgrades, see docs/operate/container.md.

services:
  ippool:
    build: ..
    image: ippool
    environment:
      # Every flag has an environment variable; see config/default.json. An empty variable counts as unset.
      IPPOOL_NETWORK: ${IPPOOL_NETWORK:-}
      IPPOOL_GATEWAY: ${IPPOOL_GATEWAY:-}
    # The port is published on this host only. Other hosts also need a token.
    ports:
      - '127.0.0.1:${IPPOOL_PORT:-8080}:8080'
    # The server writes only to this folder, so the read-only container needs no tmpfs.
    volumes:
      - ippool-data:/var/lib/ippool
    read_only: true
    cap_drop:
      - ALL
    security_opt:
      - no-new-privileges:true
    # Each `docker exec` of ippool takes about ten threads, which count as processes.
    pids_limit: 1024
    restart: unless-stopped
    # ippool normally stops within 8 s. If the shutdown hangs, ippool logs an error and exits after 15 s.
    stop_grace_period: 20s

volumes:
  ippool-data:
