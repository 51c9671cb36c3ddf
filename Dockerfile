# Build:  docker build -t ippool .
# Run:    docker run -d --name ippool -p 127.0.0.1:8080:8080 -v ippool-data:/var/lib/ippool --read-only --cap-drop ALL ippool
# Use:    docker exec ippool ippool list
# Settings are environment variables (IPPOOL_NETWORK …) or flags after the image name. See docs/start/install.md.

# BASE can be any image with Node.js 26 or later and npm, such as node:26-trixie-slim. Only the Node binary and its
# shared libraries are copied into the final image. Debian's `nodejs` package does not work, because it needs more files.
ARG BASE=node:26-bookworm-slim
# BUSYBOX can be any image with a statically linked /bin/busybox.
ARG BUSYBOX=busybox:1.37-musl

FROM ${BUSYBOX} AS busybox

FROM ${BASE} AS system
COPY --from=busybox /bin/busybox /busybox
COPY scripts/container/system.mjs scripts/container/files.mjs /layout/
RUN node /layout/system.mjs /image

FROM ${BASE} AS build
WORKDIR /app
# --ignore-scripts skips the `prepare` script, which would try to compile before the sources are copied.
COPY package.json package-lock.json ./
RUN npm ci --include=dev --ignore-scripts --no-audit --no-fund --no-update-notifier
COPY tsconfig.json LICENSE ./
COPY config ./config
COPY scripts ./scripts
COPY src ./src
RUN node scripts/build.mjs && node scripts/container/app.mjs /image && install -d -m 0700 /data/ippool

FROM scratch
# Node and ippool are separate layers, so an upgrade of ippool downloads only the small second layer.
COPY --from=system /image/ /
COPY --from=build /image/ /
# The data folder is created before VOLUME, so that a new named volume inherits its owner.
# If you use a bind mount instead, run `chown 10001:10001` on the host's folder.
COPY --from=build --chown=10001:10001 /data/ /var/lib/
# The host :: means IPv4 and, if the kernel has it, IPv6. Rootless Podman forwards `localhost` over either.
# With IPPOOL_IN_IMAGE, a server without a token serves the container's host as well as the container itself.
ENV PATH=/usr/bin \
    NODE_ENV=production \
    IPPOOL_HOST=:: \
    IPPOOL_IN_IMAGE=true \
    IPPOOL_DATA=/var/lib/ippool
VOLUME /var/lib/ippool
# The user ID is numeric, so that Kubernetes can verify that it is not root (runAsNonRoot).
USER 10001:10001
EXPOSE 8080
HEALTHCHECK --interval=30s --timeout=3s --start-period=10s --retries=3 CMD ["healthcheck"]
# Node runs as process 1, without a shell, so it receives SIGTERM directly and finishes open requests within 8 s.
STOPSIGNAL SIGTERM
ENTRYPOINT ["ippool"]
