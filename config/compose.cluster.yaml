# Runs three ippool nodes and three etcd members behind nginx. Start them, and allocate an address:
# docker compose -f config/compose.cluster.yaml up -d
# curl -H 'Content-Type: application/json' -d '{"vm_id":"vm-1"}' http://127.0.0.1:8080/api/v1/ip/allocate
#
# The cluster starts with an empty pool, and cannot run beside another Compose file of this folder. To carry a pool
# over, and for backups and upgrades, see docs/operate/container.md.
#
# On one machine, the cluster survives the loss of any one process. To survive the loss of a machine, run one node and
# one etcd member on each of three machines.

x-ippool: &ippool
  image: ippool
  read_only: true
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  # Each `docker exec` of ippool takes about ten threads, which count as processes.
  pids_limit: 1024
  restart: unless-stopped
  stop_grace_period: 20s
  # This also makes `docker compose down` stop the nodes first, so that they can deregister while etcd still runs.
  depends_on:
    - etcd-1
    - etcd-2
    - etcd-3

x-ippool-environment: &ippool-environment
  IPPOOL_NETWORK: ${IPPOOL_NETWORK:-}
  IPPOOL_GATEWAY: ${IPPOOL_GATEWAY:-}
  IPPOOL_ETCD: http://etcd-1:2379,http://etcd-2:2379,http://etcd-3:2379
  # Trust the client address that nginx forwards. Otherwise, even this host would need a token.
  IPPOOL_TRUSTED_PROXY: &nginx-address 172.30.77.250

x-etcd: &etcd
  image: quay.io/coreos/etcd:v3.5.37
  read_only: true
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  restart: unless-stopped
  networks:
    - store

x-etcd-environment: &etcd-environment
  ETCD_DATA_DIR: /var/lib/etcd
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
  ETCD_INITIAL_CLUSTER_TOKEN: ippool
  ETCD_INITIAL_CLUSTER_STATE: new
  ETCD_AUTO_COMPACTION_MODE: periodic
  ETCD_AUTO_COMPACTION_RETENTION: 1h
  ETCD_QUOTA_BACKEND_BYTES: '8589934592'
  ETCD_LOG_LEVEL: warn

services:
  ippool-1:
    <<: *ippool
    # Only this service builds the image, because parallel builds of one tag can fail. The other nodes wait for it.
    build: ..
    environment:
      <<: *ippool-environment
      IPPOOL_NODE_ID: ippool-1
      IPPOOL_ADVERTISE_URL: http://ippool-1:8080
    ports:
      - '127.0.0.1:8081:8080'
    networks:
      default:
        ipv4_address: 172.30.77.251
      store: {}
  ippool-2:
    <<: *ippool
    depends_on: [ippool-1, etcd-1, etcd-2, etcd-3]
    environment:
      <<: *ippool-environment
      IPPOOL_NODE_ID: ippool-2
      IPPOOL_ADVERTISE_URL: http://ippool-2:8080
    ports:
      - '127.0.0.1:8082:8080'
    networks:
      default:
        ipv4_address: 172.30.77.252
      store: {}
  ippool-3:
    <<: *ippool
    depends_on: [ippool-1, etcd-1, etcd-2, etcd-3]
    environment:
      <<: *ippool-environment
      IPPOOL_NODE_ID: ippool-3
      IPPOOL_ADVERTISE_URL: http://ippool-3:8080
    ports:
      - '127.0.0.1:8083:8080'
    networks:
      default:
        ipv4_address: 172.30.77.253
      store: {}

  etcd-1:
    <<: *etcd
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd-1
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-1:2380
    volumes:
      - etcd-1:/var/lib/etcd
  etcd-2:
    <<: *etcd
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd-2
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-2:2380
    volumes:
      - etcd-2:/var/lib/etcd
  etcd-3:
    <<: *etcd
    environment:
      <<: *etcd-environment
      ETCD_NAME: etcd-3
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd-3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd-3:2380
    volumes:
      - etcd-3:/var/lib/etcd

  nginx:
    image: nginx:1.30-alpine
    # Starts nginx with config/nginx.conf, after replacing its loopback addresses with those of the nodes.
    command:
      - sh
      - -c
      - >-
        sed -e 's/127.0.0.1:808\([123]\)/172.30.77.25\1:8080/' -e 's/listen 127.0.0.1:8080/listen 8080/'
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
# starts, and fails if that node is stopped. If this host already uses the subnet, replace 172.30.77 in the whole file.
networks:
  default:
    ipam:
      config:
        - subnet: 172.30.77.0/24
  # etcd asks for no credentials, and other machines can reach an ordinary network if this host forwards packets.
  store:
    internal: true
    # This host gets no address in the network, so its users cannot reach etcd either. Podman refuses the option: delete
    # these two lines, and run Podman without root, which keeps the network away from other users.
    driver_opts:
      com.docker.network.bridge.inhibit_ipv4: 'true'

volumes:
  etcd-1:
  etcd-2:
  etcd-3:
