import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Realization } from '../../client/client.ts';
import type { FormDryRun } from '../dry-run-warnings.tsx';
import { CurlCommand, Dialog, Field, STAY_OPEN } from '../parts.tsx';
import { Confirmations, type ProposalPreview } from './confirmation.tsx';

interface Terms {
  readonly dry_run?: boolean;
  readonly reason?: string;
}

/** The fields of a returned network that describe its proposed subnet. */
interface Realized {
  readonly dry_run?: true | undefined;
  readonly realization?: Realization | undefined;
}

interface ProposingProps<Body> {
  readonly title: string;
  /** What the button says if the request does not ask for a subnet. */
  readonly action: string;
  readonly method: string;
  readonly path: string;
  readonly body: Body;
  /** Sends the request, and returns the networks that it adds or changes. */
  readonly send: (body: Body & Terms) => Promise<readonly Realized[]>;
  readonly dryRun?: FormDryRun;
  /** Stays in view above the buttons. */
  readonly note?: ComponentChildren;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A form whose request may propose subnets. If it does, the first submit shows a dry run, and a second with the same input proposes. */
export function ProposingForm<Body extends object>(props: ProposingProps<Body>) {
  const { title, action, method, path, body, send, onClose, children } = props;
  const [preview, setPreview] = useState<{
    readonly key: string;
    readonly confirmations: readonly ProposalPreview[];
  }>();
  const [reason, setReason] = useState('');
  const key = JSON.stringify(body);
  const confirmations = preview?.key === key ? preview.confirmations : undefined;

  const shown = useRef<HTMLDivElement>(null);
  // Scroll to the dry run, because in a long form it may be out of view while the button is visible.
  useEffect(() => {
    shown.current?.scrollIntoView({ block: 'nearest' });
  }, [preview]);

  const isRealizing = 'realize' in body && body.realize === true;
  const terms = confirmations ? { dry_run: false, ...reasonFieldOf(reason) } : isRealizing && { dry_run: true };
  const request = { ...body, ...terms };
  const submit = async () => {
    // The response says whether this was a dry run, because a plan's requirements can ask for subnets even if the form does not.
    const networks = await send(request);
    if (!networks.some(({ dry_run }) => dry_run)) return undefined;
    setPreview({ key, confirmations: networks.flatMap(({ realization }) => realization?.confirmation ?? []) });
    return STAY_OPEN;
  };

  const first = isRealizing ? 'Preview' : action;
  const second = confirmations?.length === 0 ? action : 'Propose';
  return (
    <Dialog
      title={title}
      action={confirmations ? second : first}
      input={key}
      dryRun={isRealizing && !confirmations ? undefined : props.dryRun}
      note={props.note}
      onClose={onClose}
      onSubmit={submit}
    >
      {children}
      {confirmations && (
        <div ref={shown}>
          <Confirmations of={confirmations} />
        </div>
      )}
      {confirmations && <ReasonField value={reason} onInput={setReason} />}
      <CurlCommand method={method} path={path} body={request} />
    </Dialog>
  );
}

export function ReasonField(props: { readonly value: string; readonly onInput: (text: string) => void }) {
  return <Field name="reason" label="Reason" {...props} placeholder="for those who approve" />;
}

/** Converts the text of a {@link ReasonField} to the `reason` field of a request, which is omitted if the text is blank. */
export function reasonFieldOf(text: string): Pick<Terms, 'reason'> {
  return text.trim() === '' ? {} : { reason: text.trim() };
}
