import { resumeRisk } from '../../base/wait-words.ts';
import type { Client } from '../../client/client.ts';
import { CurlCommand, Dialog } from '../parts.tsx';

interface FormProps {
  readonly client: Client;
  readonly name: string;
  readonly onClose: () => void;
}

/** Ends the wait after a loss for one hypervisor, or for all if there is no `name`. */
export function Resume({ client, name, onClose }: Omit<FormProps, 'name'> & { readonly name?: string }) {
  const query = name === undefined ? '' : `?host=${encodeURIComponent(name)}`;
  return (
    <Dialog
      title={name === undefined ? 'Stop waiting for all hypervisors?' : `Stop waiting for ${name}?`}
      action="Resume"
      isDangerous
      onClose={onClose}
      onSubmit={() => client.hosts.resume(name)}
    >
      <p>
        Resume if the guests are off, or if you have emptied the pool on purpose.{' '}
        {resumeRisk(name === undefined ? [] : [name])}
      </p>
      <CurlCommand method="POST" path={`/api/v1/resume${query}`} />
    </Dialog>
  );
}

export function DeclareDead({ client, name, onClose }: FormProps) {
  return (
    <Dialog
      title={`Declare ${name} dead?`}
      action="Declare dead"
      isDangerous
      onClose={onClose}
      onSubmit={() => client.hosts.declareDead(name)}
    >
      <p>
        ippool then never waits for it, other hypervisors can take its VMs, and the addresses that are held for it
        become free. If it is still running, two VMs can end up with the same address.
      </p>
      <label class="check">
        <input type="checkbox" required />I have made sure that it is off
      </label>
      <CurlCommand method="POST" path={`/api/v1/hosts/${encodeURIComponent(name)}/declare-dead`} />
    </Dialog>
  );
}

export function RemoveHost({ client, name, onClose }: FormProps) {
  return (
    <Dialog
      title={`Remove ${name} from the list?`}
      action="Remove"
      onClose={onClose}
      onSubmit={() => client.hosts.remove(name)}
    >
      <p>It has no VMs left.</p>
      <CurlCommand method="DELETE" path={`/api/v1/hosts/${encodeURIComponent(name)}`} />
    </Dialog>
  );
}
