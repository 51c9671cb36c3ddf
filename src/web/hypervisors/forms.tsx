import type { Client } from '../../client/client.ts';
import { CurlCommand, Dialog } from '../parts.tsx';

interface FormProps {
  readonly client: Client;
  readonly name: string;
  readonly onClose: () => void;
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
        Other hypervisors can then start its VMs, and the addresses that are held for it become free. If it is still
        running, two VMs can end up with the same address.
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
