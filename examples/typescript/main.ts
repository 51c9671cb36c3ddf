// A command line for the orchestrator.
import { setTimeout as sleep } from 'node:timers/promises';
import { cleanUp, create, destroy, start } from './orchestrator.ts';

const USAGE = 'Usage: main.ts create | start ID | take-over ID | destroy ID | clean-up | watch';
const UNKNOWN_CA = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
];

function report(error: unknown): void {
  console.error(error instanceof Error ? error.message : error);
  if (isUnknownCa(error)) {
    console.error('If the server has a private CA, set NODE_EXTRA_CA_CERTS to the file with its certificate.');
  }
  process.exitCode = 1;
}

/** The code of a TLS error is in one of the nested causes. */
function isUnknownCa(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return ('code' in error && UNKNOWN_CA.includes(String(error.code))) || isUnknownCa(error.cause);
}

async function main([command, id, ...rest]: readonly string[]): Promise<void> {
  if (id === undefined) {
    if (command === 'clean-up') return cleanUp();
    if (command === 'watch') return watch();
    if (command === 'create') {
      const created = await create();
      if (created === undefined) throw new Error('The pool is full. Destroy VMs that you no longer need, or grow it.');
      console.log(created);
      return;
    }
  } else if (rest.length === 0) {
    if (command === 'start') return start(id);
    if (command === 'take-over') return start(id, { take_over: true });
    if (command === 'destroy') return destroy(id);
  }
  throw new Error(USAGE);
}

/** Continues after a failure, because the list also protects the other VMs. */
async function watch(): Promise<never> {
  for (;;) {
    await cleanUp().catch(report);
    await sleep(60_000);
  }
}

await main(process.argv.slice(2)).catch(report);
