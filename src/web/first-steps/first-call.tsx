import { useContext } from 'preact/hooks';
import type { Summary } from '../../client/client.ts';
import { useCurl } from '../curl.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { CommandText, CopyButton } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { StoreContext } from '../store.ts';
import { VmLink } from '../vms/vm-link.tsx';

interface FirstCallProps extends Pick<PageProps, 'client' | 'live' | 'can'> {
  readonly network: Summary['fullest'][number];
  /** Whether another VRF may have the same CIDR. */
  readonly hasVrfs: boolean;
  readonly hasAllocations: boolean;
}

/** Shows the call that allocates an address in a network, and then the address that it has returned. */
export function FirstCall({ client, live, can, network, hasVrfs, hasAllocations }: FirstCallProps) {
  const { id, stats } = network;
  const curlOf = useCurl();
  // A call that names no network allocates from the built-in network.
  const body = { vm_id: 'vm-1', ...(id !== 'default' && { network: hasVrfs ? id : stats.cidr }) };
  const command = curlOf({ method: 'POST', path: '/api/v1/ip/allocate', body });

  const { value: first } = useLoaded(
    live,
    async () => (hasAllocations ? (await client.allocations.page({}, { limit: 1 })).rows[0] : undefined),
    [client, hasAllocations],
  );

  return (
    <>
      <p>
        Run this in a terminal. It allocates an address in{' '}
        <a class="address" href={linkTo('networks', id)}>
          {stats.cidr}
        </a>
        , and returns the same address if you repeat it.
      </p>
      <CopyableCommand text={command} />
      <Credentials />
      <p class={first ? 'first-address arrived' : 'first-address'} role="status">
        {first ? (
          <span>
            <b class="address">{first.ip}</b> is allocated
            {first.vm_id !== null && (
              <>
                {' to '}
                <VmLink id={first.vm_id} />
              </>
            )}
          </span>
        ) : (
          <span>
            Waiting for the first address …{' '}
            {can('allocate') && (
              <>
                No terminal? <a href={linkTo('vms', undefined, { add: '1' })}>Add a VM</a> here.
              </>
            )}
          </span>
        )}
      </p>
    </>
  );
}

/** A shell command with a button that copies it. */
export function CopyableCommand({ text }: { readonly text: string }) {
  return (
    <div class="copyable">
      <CommandText text={text} />
      <CopyButton text={text} />
    </div>
  );
}

/** Explains the variables in the commands. Renders nothing if the service needs neither a token nor TLS. */
function Credentials() {
  const store = useContext(StoreContext);
  const { has_session, has_private_ca, needs_client_certificate } = store?.session ?? {};
  return (
    <>
      {has_session && (
        <p class="hint">
          First export <code>IPPOOL_TOKEN</code> with a token that may allocate
          {store?.can('admin') && (
            <>
              , or <a href={linkTo('access', undefined, { add: '1' })}>create a token</a>
            </>
          )}
          .
        </p>
      )}
      {has_private_ca && (
        <p class="hint">
          Export <code>IPPOOL_CACERT</code> with the path of the CA's certificate. On the server, that is usually{' '}
          <code>/etc/ippool/server-ca.pem</code>, or <code>tls/ca.pem</code> in the data folder.
        </p>
      )}
      {!has_private_ca && location.protocol === 'https:' && (
        <p class="hint">
          Add <code>--cacert FILE</code> unless the certificate is from a public CA.
        </p>
      )}
      {needs_client_certificate && (
        <p class="hint">
          Export <code>IPPOOL_CERT</code> and <code>IPPOOL_KEY</code> with the paths of your client certificate and its
          key.
        </p>
      )}
    </>
  );
}
