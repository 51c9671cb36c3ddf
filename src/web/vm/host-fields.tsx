import type { Host } from '../../client/client.ts';
import { Field } from '../parts.tsx';

interface HostProps {
  readonly hosts: readonly Host[];
  /** Where the VM is now. */
  readonly from: string | null;
}

/** Whether a move takes a VM from a hypervisor that may still run it. */
export function needsForce({ hosts, from }: HostProps, to: string): boolean {
  return from !== null && from !== to && !hosts.some(({ name, status }) => name === from && status === 'dead');
}

/** The name of a hypervisor. Any name is accepted, because a hypervisor needs no agent. */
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

/** The form cannot be sent until the user has confirmed this. */
export function ConfirmStopped({ from }: Pick<HostProps, 'from'>) {
  return (
    <label class="check explained">
      <input type="checkbox" required />
      <span class="text">
        The VM no longer runs on {from} <small>Otherwise, two guests can end up with the same address.</small>
      </span>
    </label>
  );
}
