import { useState } from 'preact/hooks';
import { ApiError, type Client, type Drift } from '../../client/client.ts';
import { typedTimeOf } from '../dates.ts';
import { changeInTurn } from '../in-turn.ts';
import { counted, CurlCommand, Dialog, Field } from '../parts.tsx';

/** How long the form suggests to ignore a drift. */
const USUAL_DAYS = 30;

/** The props of the dialogs that act on one or more drifts. */
export interface DriftsProps {
  readonly client: Client;
  /** The list is never empty. */
  readonly drifts: readonly Drift[];
  readonly onClose: () => void;
}

/** Names drifts in a title: by the subject if there is only one, and otherwise by their number. */
export function driftsTitleOf(drifts: readonly Drift[]): string {
  return drifts.length === 1 ? (drifts[0]?.subject ?? '') : counted(drifts.length, 'drift');
}

const pathOf = ([first]: readonly Drift[]) => `/api/v1/drift/items/${first?.id ?? ''}/ignore`;

/** Changes the drifts one at a time, and skips any that have been resolved in the meantime. */
function each(drifts: readonly Drift[], change: (id: string) => Promise<unknown>): Promise<void> {
  return changeInTurn(drifts, async ({ id }) => {
    try {
      await change(id);
    } catch (error) {
      if (!(error instanceof ApiError && error.status === 404)) throw error;
    }
  });
}

/** Returns the date that many days from today, in the user's time zone, such as `2026-01-31`. */
function dayIn(days: number): string {
  const date = new Date();
  date.setDate(date.getDate() + days);
  return date.toLocaleDateString('sv');
}

/** The dialog that hides drifts until the start of a chosen day, and records the reason. */
export function Ignore({ client, drifts, onClose }: DriftsProps) {
  const [reason, setReason] = useState('');
  const [day, setDay] = useState(() => dayIn(USUAL_DAYS));
  const body = { reason, until: typedTimeOf(day, 'start') };

  return (
    <Dialog
      title={`Ignore ${driftsTitleOf(drifts)}`}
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
      <CurlCommand method="POST" path={pathOf(drifts)} body={body} />
    </Dialog>
  );
}

/** The dialog that shows ignored drifts again before their period has ended. */
export function StopIgnoring({ client, drifts, onClose }: DriftsProps) {
  return (
    <Dialog
      title={`Stop ignoring ${driftsTitleOf(drifts)}?`}
      action="Stop ignoring"
      onClose={onClose}
      onSubmit={() => each(drifts, (id) => client.drift.unignore(id))}
    >
      <CurlCommand method="DELETE" path={pathOf(drifts)} />
    </Dialog>
  );
}
