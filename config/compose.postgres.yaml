# Runs three ippool nodes and PostgreSQL behind nginx. Create the passwords, start the services, and allocate an address:
# printf 'OWNER_PASSWORD=%s\nSERVE_PASSWORD=%s\n' $(openssl rand -hex 16) $(openssl rand -hex 16) > config/.env
# docker compose -f config/compose.postgres.yaml up -d
# curl -H 'Content-Type: application/json' -d '{"vm_id":"vm-1"}' http://127.0.0.1:8080/api/v1/ip/allocate
#
# The cluster starts with an empty pool, and cannot run beside another Compose file of this folder. To carry a pool
# over, and for backups and upgrades, see docs/operate/container.md.
#
# The service survives the loss of any one node. For the database, use your usual backups and failover;
# see docs/operate/postgres.md.

x-image: &image
  image: ippool
  read_only: true
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  # Each `docker exec` of ippool takes about ten threads, which count as processes.
  pids_limit: 1024

x-ippool: &ippool
  <<: *image
  restart: unless-stopped
  stop_grace_period: 20s
  # The nodes need no healthcheck here: the image's own check passes once a node is ready.
  depends_on:
    postgres:
      condition: service_healthy
    tables:
      condition: service_completed_successfully

x-ippool-environment: &ippool-environment
  IPPOOL_NETWORK: ${IPPOOL_NETWORK:-}
  IPPOOL_GATEWAY: ${IPPOOL_GATEWAY:-}
  IPPOOL_POSTGRES: postgresql://ippool@postgres/ippool
  PGPASSWORD: ${SERVE_PASSWORD:?}
  # Trust the client address that nginx forwards. Otherwise, even this host would need a token.
  IPPOOL_TRUSTED_PROXY: &nginx-address 172.30.78.250

services:
  ippool-1:
    <<: *ippool
    environment:
      <<: *ippool-environment
      IPPOOL_NODE_ID: ippool-1
      IPPOOL_ADVERTISE_URL: http://ippool-1:8080
    ports:
      - '127.0.0.1:8081:8080'
    networks:
      default:
        ipv4_address: 172.30.78.251
  ippool-2:
    <<: *ippool
    environment:
      <<: *ippool-environment
      IPPOOL_NODE_ID: ippool-2
      IPPOOL_ADVERTISE_URL: http://ippool-2:8080
    ports:
      - '127.0.0.1:8082:8080'
    networks:
      default:
        ipv4_address: 172.30.78.252
  ippool-3:
    <<: *ippool
    environment:
      <<: *ippool-environment
      IPPOOL_NODE_ID: ippool-3
      IPPOOL_ADVERTISE_URL: http://ippool-3:8080
    ports:
      - '127.0.0.1:8083:8080'
    networks:
      default:
        ipv4_address: 172.30.78.253

  # Runs at every start, and creates the tables or upgrades them to the image's version. The nodes' role cannot
  # change the tables directly; it may only do so through ippool's database functions.
  tables:
    <<: *image
    # Only this service builds the image, because parallel builds of one tag can fail.
    build: ..
    command: [db, migrate, --postgres, 'postgresql://owner@postgres/ippool', --grant, ippool]
    environment:
      PGPASSWORD: ${OWNER_PASSWORD:?}
    depends_on:
      postgres:
        condition: service_healthy

  postgres:
    image: postgres:17-alpine
    environment:
      POSTGRES_USER: owner
      POSTGRES_PASSWORD: ${OWNER_PASSWORD:?}
      POSTGRES_DB: ippool
      SERVE_PASSWORD: ${SERVE_PASSWORD:?}
    # On the first start with an empty volume, this creates the database role that the nodes use.
    command:
      - sh
      - -c
      - >-
        echo "CREATE ROLE ippool LOGIN PASSWORD '$$SERVE_PASSWORD'" > /docker-entrypoint-initdb.d/ippool.sql
        && exec docker-entrypoint.sh postgres
    healthcheck:
      # Check over TCP, because PostgreSQL already answers on its Unix socket while it initializes a new database.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=owner, --dbname=ippool]
      interval: 2s
      timeout: 3s
      retries: 30
    volumes:
      - postgres:/var/lib/postgresql/data
    restart: unless-stopped
    stop_grace_period: 30s

  nginx:
    image: nginx:1.30-alpine
    # Starts nginx with config/nginx.conf, after replacing its loopback addresses with those of the nodes.
    command:
      - sh
      - -c
      - >-
        sed -e 's/127.0.0.1:808\([123]\)/172.30.78.25\1:8080/' -e 's/listen 127.0.0.1:8080/listen 8080/'
        /etc/ippool-nginx.conf > /etc/nginx/conf.d/default.conf && exec nginx -g 'daemon off;'
    depends_on:
      - ippool-1
      - ippool-2
      - ippool-3
    # The port is published on this host only. Other hosts also need a token.
    ports:
      - '127.0.0.1:${IPPOOL_PORT:-8080}:8080'
    volumes:
      - ./nginx.conf:/etc/ippool-nginx.conf:ro
    networks:
      default:
        ipv4_address: *nginx-address
    restart: unless-stopped

# The nodes trust nginx by its address. Their own addresses are fixed too, because nginx looks up a name only when it
# starts, and fails if that node is stopped. If this host already uses the subnet, replace 172.30.78 in the whole file.
networks:
  default:
    ipam:
      config:
        - subnet: 172.30.78.0/24

volumes:
  postgres:
