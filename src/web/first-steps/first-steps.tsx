import { useState } from 'preact/hooks';
import type { Client, Host, Summary } from '../../client/client.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { useLoaded } from '../live.ts';
import { AddNetwork } from '../networks/forms.tsx';
import { Panel } from '../overview/panels.tsx';
import type { PageProps } from '../page.ts';
import { consoleUrlOf } from '../root.ts';
import { linkTo } from '../route.ts';
import { useSession } from '../store.ts';
import { CopyableCommand, FirstCall } from './first-call.tsx';

/** The polling interval for the list of hosts, in milliseconds. */
const POLL_MS = 3000;
/** The ID of the network that a new installation has. */
const BUILT_IN = 'default';

type StepsProps = PageProps & { readonly summary: Summary };

const hasAllocations = ({ addresses }: Summary) => addresses.some(({ allocated }) => allocated > 0);

/** Whether a site has neither an allocation nor a network of its own, so that the overview would have nothing to show. */
export function isNewSite(summary: Summary): boolean {
  return !summary.host_wait && !hasAllocations(summary) && summary.fullest.every(({ id }) => id === BUILT_IN);
}

/**
 * Welcomes the user with the call that allocates an address, followed by the setup of libvirt and Proxmox VE. The welcome appears if the
 * site has no allocations, and then stays until the user leaves the page.
 */
export function FirstSteps(props: StepsProps) {
  const [wasEmpty] = useState(!props.summary.host_wait && !hasAllocations(props.summary));
  return wasEmpty || isNewSite(props.summary) ? <Welcome {...props} /> : null;
}

function Welcome(props: StepsProps) {
  const { client, can, summary } = props;
  const [isAdding, setAdding] = useState(false);
  const own = summary.fullest.find(({ id, stats }) => id !== BUILT_IN && Number(stats.fits) > 0);
  const network = own ?? summary.fullest.at(-1);

  const choices = can('operate') && (
    <span class="choices">
      <button type="button" class={network ? '' : 'primary'} onClick={() => setAdding(true)}>
        Add a network
      </button>
      <a class="button" href={linkTo('import')}>
        Import a file
      </a>
    </span>
  );

  return (
    <section class="first-steps" aria-labelledby="first-steps">
      <header>
        <div>
          <h1 id="first-steps">Welcome to ippool</h1>
          <p class="hint">One call gives a VM an address that no other VM has.</p>
        </div>
        {network && choices}
      </header>
      {network ? (
        <Panel title="Get your first address">
          <FirstCall
            {...props}
            network={network}
            hasVrfs={summary.groups.vrf.length > 1}
            hasAllocations={hasAllocations(summary)}
          />
        </Panel>
      ) : (
        <Panel title="Start with a network">
          <p>There is no network yet. Enter the subnet that your VMs are on, or import the list that you keep today.</p>
          {choices}
        </Panel>
      )}
      <HypervisorSetup client={client} cidr={own?.stats.cidr} />
      {isAdding && <AddNetwork client={client} onClose={() => setAdding(false)} />}
    </section>
  );
}

/** @param props.cidr a network that the user has added, if there is one */
function HypervisorSetup({ client, cidr }: { readonly client: Client; readonly cidr: string | undefined }) {
  const host = useFirstHost(client);
  const setup = (words: string) => `ippool setup ${words} --server ${shellWord(consoleUrlOf(''))} --dry-run`;
  return (
    <Panel title="Next, let your hypervisor make the call">
      {host ? (
        <p class="text">The agent on {host.name} has registered. Its VMs get their addresses when they start.</p>
      ) : (
        <>
          <p>
            On the service's machine, run one of these as root. It prints what it would do; remove{' '}
            <code>--dry-run</code> to do it. For another machine, use "Add hypervisor" under{' '}
            <a href={linkTo('hypervisors')}>Hypervisors</a>.
          </p>
          <div class="setups">
            <div>
              <h3>libvirt</h3>
              <p class="hint">
                {cidr === undefined
                  ? 'Creates a NAT network whose VMs boot with their addresses.'
                  : `Serves the VMs on a bridge. Replace br0 with your bridge in ${cidr}.`}
              </p>
              <CopyableCommand text={setup(cidr === undefined ? 'libvirt' : 'libvirt --bridge br0')} />
            </div>
            <div>
              <h3>Proxmox VE</h3>
              <p class="hint">
                Serves every guest on a bridge.{' '}
                {cidr === undefined
                  ? 'Replace FIRST-LAST with free addresses.'
                  : `Replace vmbr0 with your bridge in ${cidr}.`}
              </p>
              <CopyableCommand
                text={setup(`proxmox --all-guests --bridge vmbr0${cidr === undefined ? ' --range FIRST-LAST' : ''}`)}
              />
            </div>
          </div>
        </>
      )}
    </Panel>
  );
}

/** Polls until a host has registered, because the stream of changes does not report the registration of an agent. */
function useFirstHost(client: Client): Host | undefined {
  const pollMs = (hosts: Host[] | undefined) => (hosts?.length === 0 ? POLL_MS : undefined);
  const { is_limited } = useSession();
  const load = async () => (is_limited ? [] : client.hosts.list());
  return useLoaded(undefined, load, [client], undefined, pollMs).value?.[0];
}
