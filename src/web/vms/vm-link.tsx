import { linkTo } from '../route.ts';

const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;

/** Returns the name to show for a VM: its ID, or its host name if the ID is a UUID, which nobody knows by heart. */
export function readableId(id: string, hostname: string): string {
  return hostname !== '' && UUID.test(id) ? hostname : id;
}

/** A link to the page of a VM. */
export function VmLink({ id, hostname = '' }: { readonly id: string; readonly hostname?: string }) {
  const name = readableId(id, hostname);
  return (
    <a class="text" href={linkTo('vms', id)} title={name === id ? undefined : id}>
      {name}
    </a>
  );
}

/** A link to the VMs of a hypervisor, followed by the target of a migration if there is one. */
export function HostLink(props: {
  readonly host: string | null | undefined;
  readonly target?: string | null | undefined;
}) {
  const { host, target } = props;
  if (typeof host !== 'string') return null;
  return (
    <>
      <a class="text" href={linkTo('vms', undefined, { host })}>
        {host}
      </a>{' '}
      {typeof target === 'string' && <small class="pill warn text">migrating to {target}</small>}
    </>
  );
}
