import type { TestContext } from 'node:test';
import { attentionOf } from '../../../src/client/attention.ts';
import { startLan } from '../../features/hypervisors/agent/service.ts';
import type { AppOptions } from '../../support/app.ts';

export const GRACE_MS = 600_000;
export const NOTHING = { restored: [], not_restored: [], conflicts: [], without_address: [] };

/** A service with the network `lan`, 10.9.0.2 to 10.9.0.6. A second one stands for the same service after it has lost its data. */
export async function start(t: TestContext, options: AppOptions = {}) {
  const site = await startLan(t, options);
  const { admin, app } = site;
  const allocate = (vm_id: string, more = {}) =>
    admin.ip.allocate({ network: 'lan', vm_id, host: 'hv1', mac: 'auto', ...more });
  const send = async (live: unknown[], more = {}, client = admin) => {
    const request = { host: 'hv1', live, complete: true, allow_empty: true, dry_run: false, ...more };
    const { restored, not_restored, conflicts, without_address, warnings } = await client.reconcile(request);
    return { restored, not_restored, conflicts, without_address, ...(warnings && { warnings }) };
  };
  const cleanUp = async (live: unknown[], more = {}) => {
    await send(live, more);
    app.pass(GRACE_MS);
    return send(live, more);
  };
  const rows = async () => (await admin.allocations.page({}, { limit: 100 })).rows;
  const owners = async () => (await rows()).map(({ vm_id, ip }) => `${vm_id} ${ip}`).sort();
  const alarms = async (client = admin) =>
    attentionOf({ health: {}, summary: await client.summary(), hosts: [], stranded: [] }).filter(
      ({ kind }) => kind === 'address_conflict',
    );
  return { ...site, allocate, send, cleanUp, rows, owners, alarms };
}

export const codesOf = ({ not_restored }) => not_restored.map(({ ip, code }) => `${ip} ${code}`);
