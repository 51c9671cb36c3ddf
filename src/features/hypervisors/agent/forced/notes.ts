import type { TextLog } from '../../../../base/text-log.ts';
import type { AddressBook } from '../address-book.ts';
import type { StartGate } from '../hooks/start-gate.ts';
import type { Records } from '../records.ts';
import type { AgentFolder } from '../state-folder.ts';
import { asRunningWithOnly, withForcedStart } from '../transitions.ts';
import { entriesOnRecord } from './records.ts';

interface NotesOptions {
  readonly folder: AgentFolder;
  readonly book: AddressBook;
  readonly records: Records;
  readonly gate: StartGate;
  readonly log: TextLog;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/**
 * Records the forced starts that the hook has allowed without the agent. Each VM counts as running until the hypervisor says otherwise,
 * so that no hold on its addresses is confirmed.
 *
 * @throws PoolError `data_io`; the note then stays
 */
export async function takeForcedNotes({ folder, book, records, gate, log, now }: NotesOptions): Promise<void> {
  for (const { id, at } of folder.readForced()) {
    gate.endSharedForce(id);
    await records.lock(id, (record) => {
      // dnsmasq was still serving the held addresses of the previous guest, so the new guest may have leased them, and must be able to renew.
      const taken = record.dhcp.filter(({ isTaken }) => isTaken);
      const entries = [...entriesOnRecord(record, book, now()), ...taken];
      const running = records.follow(record, asRunningWithOnly(record, entries));
      const macs = record.dhcp.map(({ mac }) => mac);
      return records.putDurably(withForcedStart(running, at, macs));
    });
    await folder.removeForced(id);
    log.warn(`VM ${id} was started by force at ${new Date(at).toISOString()}, without the agent`);
  }
}
