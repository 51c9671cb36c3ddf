# Build:  docker build -t ippool .
# Run:    docker run -d -p 127.0.0.1:8080:8080 -v ippool-data:/var/lib/ippool --read-only --cap-drop ALL ippool
# Use:    docker exec NAME ippool list
# Settings are environment variables (IPPOOL_NETWORK …) or flags after the image name. See config/compose.yaml.

# Any image with Node 20.19 or later and npm, such as node:22-bookworm-slim. The result contains its Node, with the libraries that it
# loads, and nothing else of it. The package `nodejs` of Debian does not work: it loads more files.
ARG BASE=node:24-bookworm-slim
# Any image with a static busybox in /bin.
ARG BUSYBOX=busybox:1.37-musl

FROM ${BUSYBOX} AS busybox

FROM ${BASE} AS system
COPY --from=busybox /bin/busybox /busybox
COPY scripts/container/system.mjs scripts/container/files.mjs /layout/
RUN node /layout/system.mjs /image

FROM ${BASE} AS build
WORKDIR /app
# --ignore-scripts: `prepare` would compile before the sources are there.
COPY package.json package-lock.json ./
RUN npm ci --include=dev --ignore-scripts --no-audit --no-fund --no-update-notifier
COPY tsconfig.json LICENSE ./
COPY config ./config
COPY scripts ./scripts
COPY src ./src
RUN node scripts/build.mjs && node scripts/container/app.mjs /image && install -d -m 0700 /data/ippool

FROM scratch
# Two layers: an upgrade of ippool transfers only the second, which is small.
COPY --from=system /image/ /
COPY --from=build /image/ /
# Before VOLUME, so that a new named volume gets this owner. A bind mount needs `chown 10001:10001` on the host.
COPY --from=build --chown=10001:10001 /data/ /var/lib/
ENV PATH=/usr/bin \
    NODE_ENV=production \
    IPPOOL_HOST=0.0.0.0 \
    IPPOOL_INSECURE_NO_AUTH=true \
    IPPOOL_DATA=/var/lib/ippool
VOLUME /var/lib/ippool
# A number, so that Kubernetes can see that it is not root (runAsNonRoot).
USER 10001:10001
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=3s --start-period=10s --retries=3 CMD ["healthcheck"]
# Node is process 1, without a shell in between: it receives SIGTERM, and finishes open requests within 8 s.
STOPSIGNAL SIGTERM
ENTRYPOINT ["ippool"]
