import { useState } from 'preact/hooks';
import { ApiError, type Client, type Drift } from '../../client/client.ts';
import { Command, counted, Dialog, Field } from '../parts.tsx';

/** How long the form suggests to ignore a drift. */
const USUAL_DAYS = 30;

/** What the forms for some drifts get. */
export interface DriftsProps {
  readonly client: Client;
  /** At least one. */
  readonly drifts: readonly Drift[];
  readonly onClose: () => void;
}

/** The subject of one drift, or how many there are. */
export function nameOf(drifts: readonly Drift[]): string {
  return drifts.length === 1 ? (drifts[0]?.subject ?? '') : counted(drifts.length, 'drift');
}

const pathOf = ([first]: readonly Drift[]) => `/api/v1/drift/items/${first?.id ?? ''}/ignore`;

/** Changes one after the other. One that has ended meanwhile needs no change. */
async function each(drifts: readonly Drift[], change: (id: string) => Promise<unknown>): Promise<void> {
  for (const { id } of drifts) {
    try {
      await change(id);
    } catch (error) {
      if (!(error instanceof ApiError && error.status === 404)) throw error;
    }
  }
}

/** In the reader's time zone, such as `2026-01-31`. */
function dayIn(days: number): string {
  const date = new Date();
  date.setDate(date.getDate() + days);
  return date.toLocaleDateString('sv');
}

/** Hides drifts for a reason, until a day begins. */
export function Ignore({ client, drifts, onClose }: DriftsProps) {
  const [reason, setReason] = useState('');
  const [day, setDay] = useState(() => dayIn(USUAL_DAYS));
  // Without a zone, this is the reader's midnight; the API would take a bare date as UTC. `toJSON` accepts half a date.
  const body = { reason, until: new Date(`${day}T00:00`).toJSON() };
  return (
    <Dialog
      title={`Ignore ${nameOf(drifts)}`}
      action="Ignore"
      onClose={onClose}
      onSubmit={() => each(drifts, (id) => client.drift.ignore(id, body))}
    >
      <Field label="Reason" value={reason} onInput={setReason} placeholder="the lab moves" isRequired />
      <label class="field">
        <span>Until</span>
        <input
          type="date"
          required
          min={dayIn(1)}
          value={day}
          onInput={({ currentTarget }) => setDay(currentTarget.value)}
        />
      </label>
      <p>What still differs on that day is shown again.</p>
      <Command method="POST" path={pathOf(drifts)} body={body} />
    </Dialog>
  );
}

/** Shows drifts again before their date. */
export function StopIgnoring({ client, drifts, onClose }: DriftsProps) {
  return (
    <Dialog
      title={`Stop ignoring ${nameOf(drifts)}?`}
      action="Stop ignoring"
      onClose={onClose}
      onSubmit={() => each(drifts, (id) => client.drift.unignore(id))}
    >
      <Command method="DELETE" path={pathOf(drifts)} />
    </Dialog>
  );
}
