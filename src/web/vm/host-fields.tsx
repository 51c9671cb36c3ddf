import type { Host } from '../../client/client.ts';
import { Field } from '../parts.tsx';
import type { Risks } from './move-risks.ts';

interface HostProps {
  readonly hosts: readonly Host[];
  /** The hypervisor that the VM is on now. */
  readonly from: string | null;
}

/** A field for a hypervisor's name. Any name is accepted, because a hypervisor does not need an agent. */
export function HostField(
  props: HostProps & { readonly label: string; readonly value: string; readonly onInput: (host: string) => void },
) {
  const { hosts, from, label, value, onInput } = props;
  const living = hosts.filter(({ name, status }) => status !== 'dead' && name !== from);
  const isUnknown = value !== '' && hosts.length > 0 && !hosts.some(({ name }) => name === value);
  return (
    <Field
      name="host"
      label={label}
      value={value}
      onInput={(text) => onInput(text.trim())}
      suggestions={living.map(({ name, status }) => [name, status])}
      hint={isUnknown ? 'No agent has this name.' : "Its agent answers the VM's DHCP requests."}
      isRequired={from !== null}
    />
  );
}

/**
 * Shows a checkbox for each risk, which the user must tick before the form can be sent. Each checkbox has its host as its `key`, so it is
 * cleared when the host changes.
 */
export function ConfirmRisks({ rivals, unknown }: Risks) {
  return (
    <>
      {rivals.map((host) => (
        <Confirm
          key={host}
          text={`The VM no longer runs on ${host}`}
          hint="Otherwise, two guests can end up with the same address."
        />
      ))}
      {unknown !== undefined && (
        <Confirm
          key={unknown}
          text={`${unknown} is spelled correctly`}
          hint="It has no agent to answer DHCP requests."
        />
      )}
    </>
  );
}

function Confirm({ text, hint }: { readonly text: string; readonly hint: string }) {
  return (
    <label class="check explained">
      <input type="checkbox" required />
      <span class="text">
        {text} <small>{hint}</small>
      </span>
    </label>
  );
}
