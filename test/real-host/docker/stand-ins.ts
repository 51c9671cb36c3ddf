// The test host can reach no registry, so it makes the images that the Dockerfile and the Compose files name. These stand-ins have the
// same programs as the real images, but other versions and only the parts of their entry points that the Compose files use.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Base } from '../../container/base.ts';
import { SOURCE } from '../../container/build.ts';
import { cached } from '../../support/programs/cache.ts';
import type { RealHost } from '../host.ts';
import { makeImage } from './engine.ts';

/** Like the official entry point, it initializes an empty volume and runs the scripts for that. The password guards TCP. */
const POSTGRES_ENTRY_POINT = String.raw`#!/bin/sh -e
export PGDATA=/var/lib/postgresql/data
if [ "$(id -u)" = 0 ]; then
  chown nobody $PGDATA
  exec setpriv --reuid nobody --regid nogroup --clear-groups "$0"
fi
if [ ! -e $PGDATA/PG_VERSION ]; then
  echo "$POSTGRES_PASSWORD" > /tmp/password
  initdb --username "$POSTGRES_USER" --pwfile /tmp/password --encoding UTF8 --no-sync
  echo 'host all all all scram-sha-256' >> $PGDATA/pg_hba.conf
  echo "CREATE DATABASE $POSTGRES_DB" | postgres --single postgres
  cat /docker-entrypoint-initdb.d/*.sql | postgres --single "$POSTGRES_DB"
fi
exec postgres -h '*'
`;

/** What a host must have in /srv for the stand-ins. `bases` is the folder of `layBases`. */
export function standInFiles(bases: string): Record<string, string> {
  return {
    bases,
    npm: cached('npm-downloads'),
    etcd: cached('real-host-etcd'),
    nginx: cached('real-host-nginx'),
    postgres: cached('postgresql-17'),
  };
}

/** Imports the base images of the Dockerfile. npm finds all packages in its cache. */
export async function importBases(host: RealHost, bases: readonly Base[]): Promise<void> {
  for (const { name, root, env } of bases) {
    const isNode = name.startsWith('node:');
    const downloads = isNode ? `-C /srv/npm --transform 's|^_cacache|root/.npm/&|' _cacache` : '';
    const changes = Object.entries({ ...env, npm_config_offline: true }).map(
      ([key, value]) => `--change 'ENV ${key}=${value}'`,
    );
    await host.run(
      `tar -c -C /srv/bases/${basename(root)} . ${downloads} | docker import ${changes.join(' ')} - ${name}`,
    );
  }
}

/** Imports the images that the clusters' Compose files name besides ippool's. */
export async function importServers(host: RealHost): Promise<void> {
  await makeImage(host, nameOf('etcd'), { programs: ['/srv/etcd/usr/bin/etcd'], changes: ['CMD ["etcd"]'] });

  const settings = 'user nobody nogroup; error_log stderr; events {} http { include conf.d/*.conf; }';
  await makeImage(host, nameOf('nginx'), {
    programs: ['/srv/nginx/usr/sbin/nginx'],
    lines: `mkdir -p etc/nginx/conf.d run var/lib/nginx var/log/nginx; echo '${settings}' > etc/nginx/nginx.conf`,
    changes: ['STOPSIGNAL SIGQUIT'],
  });

  // conda's programs work only in the folder where it has installed them. They need no library of the host but the C library.
  const prefix = cached('postgresql-17');
  await host.write('/tmp/docker-entrypoint.sh', POSTGRES_ENTRY_POINT);
  await makeImage(host, nameOf('postgres'), {
    programs: ['/usr/bin/setpriv'],
    lines: `mkdir -p .${prefix} docker-entrypoint-initdb.d; cp -a /srv/postgres/{bin,lib,share} .${prefix}
      cp --parents /lib/*/lib{dl,m,pthread,resolv,rt,util}.so.? .
      install /tmp/docker-entrypoint.sh usr/bin`,
    changes: [`ENV PATH=${prefix}/bin:/usr/bin`, 'STOPSIGNAL SIGINT'],
  });
}

/** Also gives the servers' images the names that the Compose files of an earlier release use. */
export async function tagServersFor(host: RealHost, release: string): Promise<void> {
  for (const program of ['etcd', 'nginx', 'postgres']) {
    await host.run(`docker tag ${nameOf(program)} ${nameOf(program, release)}`);
  }
}

/** The name and tag that a checkout's Compose files give a program's image. */
function nameOf(program: string, checkout = SOURCE): string {
  const read = (name: string) => readFileSync(join(checkout, 'config', name), 'utf8');
  const files = read('compose.cluster.yaml') + read('compose.postgres.yaml');
  return new RegExp(`image: (\\S*${program}:\\S+)`).exec(files)?.[1] ?? assert.fail(program);
}
