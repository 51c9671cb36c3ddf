import type { Client, Provider } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { counted, CurlCommand, Dialog, Pending } from '../parts.tsx';

interface ActionProps {
  readonly client: Client;
  readonly provider: Provider;
  readonly onClose: () => void;
}

/** A dialog that tests a provider's settings and credentials as soon as it opens. */
export function TestProvider({ client, provider: { name }, onClose }: ActionProps) {
  const { value, error } = useLoaded(undefined, () => client.providers.test(name), [client, name]);
  return (
    <Dialog title={`Test of ${name}`} action="Done" onClose={onClose} onSubmit={() => Promise.resolve()}>
      {!value && <Pending error={error} />}
      {value?.ok === true && (
        <p class="outcome text" role="status">
          It works. ippool is {value.identity} there, and can read {value.capabilities.join(', ')}.
        </p>
      )}
      {value?.problem && (
        <p class="problem" role="alert">
          {value.problem.message} <small>{value.problem.failure}</small>
        </p>
      )}
      <CurlCommand method="POST" path={`/api/v1/providers/${name}/test`} />
    </Dialog>
  );
}

/** The dialog that starts a sync now, ahead of its schedule. */
export function StartSync({ client, provider: { name }, onClose }: ActionProps) {
  return (
    <Dialog title={`Sync ${name} now?`} action="Sync" onClose={onClose} onSubmit={() => client.providers.sync(name)}>
      <p>ippool reads all that it has. That changes nothing there, and no network of the plan.</p>
      <CurlCommand method="POST" path={`/api/v1/providers/${name}/sync`} />
    </Dialog>
  );
}

/** Ends the sync that is running. */
export function CancelSync({ client, provider: { name }, onClose }: ActionProps) {
  return (
    <Dialog
      title={`End the sync of ${name}?`}
      action="End the sync"
      onClose={onClose}
      onSubmit={() => client.providers.cancel(name)}
    >
      <p>What it has found so far stays.</p>
      <CurlCommand method="POST" path={`/api/v1/providers/${name}/cancel`} />
    </Dialog>
  );
}

/** Removes a provider with all that it has reported. */
export function RemoveProvider({ client, provider: { name, resources }, onClose }: ActionProps) {
  return (
    <Dialog
      title={`Remove ${name}?`}
      action="Remove"
      isDangerous
      onClose={onClose}
      onSubmit={() => client.providers.remove(name)}
    >
      <p>ippool forgets the {counted(resources, 'resource')} that it has reported. The networks of the plan stay.</p>
      <CurlCommand method="DELETE" path={`/api/v1/providers/${name}`} />
    </Dialog>
  );
}
