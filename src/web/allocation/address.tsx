import { useState } from 'preact/hooks';
import { setAsideOf, termsOf } from '../../base/set-aside.ts';
import { ApiError, type Client, type NetworkAllocation } from '../../client/client.ts';
import { lengthAdvice, parseCidr } from '../../base/net/cidr.ts';
import { isGone, useSettled } from '../allocations/dry-run.tsx';
import { SetAsideOffer } from '../allocations/set-aside.tsx';
import { useLoaded } from '../live.ts';
import { CurlCommand, Dialog, ErrorMessage, Field, LocalTime, STAY_OPEN } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { AllocationFormProps } from './edit.tsx';

/** Matches a text that is meant as an address, even with a typo, so that the service's error is about an address. */
const ADDRESS = /^\d+\.[\d.]*$|^[^/]*:[^/]*$/;

/** The service's answer for a text that the user has entered. */
interface Answer {
  readonly text: string;
  readonly result?: NetworkAllocation;
  readonly error?: unknown;
}

function placeOf(text: string) {
  const isAddressWithLength = lengthAdvice(text) !== undefined && !parseCidr(text);
  return ADDRESS.test(text) || isAddressWithLength ? { ip: text } : { network: text };
}

/** The dialog that gives a device another address. It sends a dry run when the user pauses typing. */
export function ChangeAddress({ client, allocation: { id, ip }, onClose }: AllocationFormProps) {
  const [typed, setTyped] = useState('');
  const [accepted, setAccepted] = useState<string>();
  const [refused, setRefused] = useState<Answer>();

  const text = typed.trim();
  const asked = useSettled(text);
  const dryRun = async (): Promise<Answer> => {
    if (asked === '') return { text: asked };
    const request = client.allocations.replaceAddress(id, placeOf(asked), { dryRun: true });
    return {
      text: asked,
      ...(await request.then(
        (result) => ({ result }),
        (error: unknown) => ({ error }),
      )),
    };
  };
  const { value: preview } = useLoaded(undefined, dryRun, [client, id, asked]);

  const answers = [refused, preview].filter((answer) => answer?.text === text);
  const setAside = answers.map((answer) => setAsideIn(answer?.error)).find(Boolean);
  const { result, error } = answers[0] ?? {};
  const isAccepted = accepted === text;
  const body = { ...placeOf(text), ...(setAside && isAccepted && termsOf(setAside)) };

  const findWarnings = ({ allocations }: Client) =>
    allocations.replaceAddress(id, body, { dryRun: true }).catch((problem: unknown) => {
      // The change itself is refused in the same way, and this form then shows the reason or an offer.
      if (!(problem instanceof ApiError)) throw problem;
    });
  const change = async () => {
    try {
      location.hash = linkTo('allocations', (await client.allocations.replaceAddress(id, body)).id);
      return undefined;
    } catch (problem) {
      // A lost response, or the old address that is gone after one, is not about the text.
      if (!(problem instanceof ApiError) || problem.status >= 500 || isGone(problem)) throw problem;
      setRefused({ text, error: problem }); // replaces the dry run's answer, which may be the same error
      return STAY_OPEN;
    }
  };

  return (
    <Dialog
      title={`Change the address ${ip}`}
      action="Change"
      isReady={!setAside || isAccepted}
      input={JSON.stringify(body)}
      dryRun={findWarnings}
      onClose={onClose}
      onSubmit={change}
    >
      <Field
        label="New address"
        value={typed}
        onInput={setTyped}
        hint="Or enter the name or CIDR of a network, to get its next free address."
        isRequired
      />
      <p>
        The device keeps its name, MAC, description, tags, and labels. <span class="address">{ip}</span> is released, so
        set the new address on the device too.
      </p>
      {result &&
        (result.id === id ? (
          <p class="caution" role="status">
            The device already has this address.
          </p>
        ) : (
          <Outcome result={result} />
        ))}
      {setAside && (
        <SetAsideOffer
          setAside={setAside}
          isChecked={isAccepted}
          onChange={(isOn) => setAccepted(isOn ? text : undefined)}
        />
      )}
      {!setAsideIn(error) && <ErrorMessage error={error} />}
      <CurlCommand method="POST" path={`/api/v1/allocations/${id}/replace-address`} body={body} />
    </Dialog>
  );
}

const setAsideIn = (error: unknown) => (error instanceof ApiError ? setAsideOf(error.details) : undefined);

function Outcome({ result: { ip, network, expires_at } }: { readonly result: NetworkAllocation }) {
  return (
    <p class="outcome" role="status">
      It gets <span class="address">{ip}</span> in <span class="address">{network}</span>
      {expires_at !== null && (
        <>
          , until <LocalTime at={expires_at} hasDay />
        </>
      )}
    </p>
  );
}
