import type { Proposal } from '../../client/client.ts';
import { counted } from '../parts.tsx';

/** The description of a proposal that every dry run returns. */
export type ProposalPreview = Pick<Proposal, 'description' | 'calls' | 'required'> & {
  /** Explains why nobody can approve the proposal, and how to fix that. */
  readonly warning?: string;
};

/** The maximum number of proposals that a dialog lists. */
const SHOWN = 200;

/** Lists the calls to a provider's API that a proposal will make. */
export function ProviderCallList({ calls }: Pick<ProposalPreview, 'calls'>) {
  return (
    <ol class="calls">
      {calls.map(({ operation, detail }) => (
        <li>
          <code>{operation}</code> <small class="text">{detail}</small>
        </li>
      ))}
    </ol>
  );
}

/** The result of a dry run: each proposal in words, with its calls, and how many people must approve it. */
export function Confirmations({ of }: { readonly of: readonly ProposalPreview[] }) {
  return (
    <>
      <p class="outcome" role="status">
        Dry run: {of.length === 0 ? 'nothing would be proposed' : counted(of.length, 'proposal')}.
      </p>
      {[...new Set(of.flatMap(({ warning }) => warning ?? []))].map((warning) => (
        <p key={warning} class="caution">
          {warning}
        </p>
      ))}
      {of.length > 0 && (
        <ul class="changes results" tabIndex={0} aria-label="What would be proposed">
          {of.slice(0, SHOWN).map(({ description, calls, required }) => (
            <li class="text">
              {description}
              <ProviderCallList calls={calls} />
              {required === 0 ? (
                <strong>It needs no approval, and is carried out at once.</strong>
              ) : (
                <span class="hint">It needs {counted(required, 'approval')}.</span>
              )}
            </li>
          ))}
        </ul>
      )}
      {of.length > SHOWN && <p class="hint">The first {SHOWN} are shown.</p>}
    </>
  );
}
