import { join } from 'node:path';
import { quoted } from '../../../support/programs/machine.ts';
import { Postgres } from '../../../support/programs/postgres.ts';
import { cpuOfFamily } from '../family.ts';
import { allocation, createTable, nameOf, type Order, SETTINGS } from '../postgres.ts';
import type { Product } from './product.ts';

/** It starts psql itself, because the `psql` on Debian's PATH is a wrapper in Perl that costs more than the call. */
export async function startPsql(order: Order, held: number): Promise<Product> {
  const server = await Postgres.start({ settings: SETTINGS });
  await createTable(server, held);
  const { bin, libraries } = server.programs;
  const variables = libraries === undefined ? '' : `LD_LIBRARY_PATH=${quoted(libraries)}`;
  const psql = `${variables} ${quoted(join(bin, 'psql'))} -XAtq -h ${quoted(server.folder)} -p ${server.port} -U postgres`;
  return {
    name: `${await nameOf(server, order)}, psql`,
    note:
      'PostgreSQL: one UPDATE takes a free row from a table of all addresses, through an index, over a Unix socket. ' +
      'Each connection starts a server process.',
    line: (n) => `${psql} -c ${quoted(allocation(`'vm-${n}'`, order))}`,
    success: /^10\.1\./gm,
    server: { pid: server.pid, cpu: () => cpuOfFamily(server.pid) },
    stop: () => server.stop(),
  };
}
