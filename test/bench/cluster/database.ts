import type { Etcd } from '../../support/programs/etcd.ts';
import { EtcdGateway } from '../../support/programs/etcd-gateway.ts';

const MB = 1e6;

/** The size of etcd's database at the first member, in MB. */
export interface DatabaseSize {
  readonly file: number;
  /** The rest of the file is free pages, which etcd uses again. */
  readonly used: number;
}

export async function databaseSize(etcd: Etcd): Promise<DatabaseSize> {
  const { dbSize, dbSizeInUse } = await new EtcdGateway(etcd.endpoints[0] ?? '').status();
  return { file: dbSize / MB, used: dbSizeInUse / MB };
}

/** Discards what is no longer valid, as etcd does from time to time with --auto-compaction-retention. */
export async function compact(etcd: Etcd): Promise<void> {
  const gateway = new EtcdGateway(etcd.endpoints[0] ?? '', 60_000);
  await gateway.compact(Number((await gateway.status()).revision));
}
