import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { startEtcd } from '../../support/programs/etcd.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import type { SharedDatabase } from './shared-nodes.ts';

export const ETCD: SharedDatabase = {
  name: 'etcd',
  skip: missingEtcd(),
  start: async () => {
    const etcd = await startEtcd();
    const flags = (place: number) => ['--etcd', etcd.endpoints.join(','), '--etcd-prefix', `/serve/${place}/`];
    return { flags, stop: () => etcd.stop() };
  },
};

export const POSTGRES: SharedDatabase = {
  name: 'postgres',
  skip: missingPostgres(),
  start: async () => {
    const postgres = await Postgres.start();
    const flags = (place: number) => ['--postgres', postgres.url, '--postgres-schema', `serve_${place}`];
    return { flags, stop: () => postgres.stop() };
  },
};
