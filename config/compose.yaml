# docker compose -f config/compose.yaml up -d      in a clone; omit the line `build` if the image exists.
# curl -H 'Content-Type: application/json' -d '{"vm_id":"vm-1"}' http://127.0.0.1:8080/api/v1/ip/allocate

services:
  ippool:
    build: ..
    image: ippool
    environment:
      # Every flag has a variable; see config/default.json. An empty variable counts as not set.
      IPPOOL_NETWORK: ${IPPOOL_NETWORK:-}
      IPPOOL_GATEWAY: ${IPPOOL_GATEWAY:-}
    # For hooks on this host only. Without a token, every client that can connect can change allocations.
    ports:
      - '127.0.0.1:${IPPOOL_PORT:-8080}:8080'
    # The only folder that ippool writes to; no tmpfs is needed.
    volumes:
      - ippool-data:/var/lib/ippool
    read_only: true
    cap_drop:
      - ALL
    security_opt:
      - no-new-privileges:true
    pids_limit: 64
    restart: unless-stopped
    # ippool stops within 8 s. If that hangs, it logs an error and ends itself after 15 s.
    stop_grace_period: 20s

volumes:
  ippool-data:
