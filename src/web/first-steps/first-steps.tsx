import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Client, Host, Summary } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { AddNetwork } from '../networks/forms.tsx';
import type { PageProps } from '../page.ts';
import { CommandText, CopyButton } from '../parts.tsx';
import { consoleUrlOf } from '../root.ts';
import { linkTo } from '../route.ts';

/** The polling interval for the list of hosts, in milliseconds. */
const POLL_MS = 3000;

type StepsProps = PageProps & { readonly summary: Summary };

/**
 * Guides the user through adding a network, a hypervisor, and a VM. The guide appears if the site has no allocations, and then stays until
 * the user leaves the page.
 */
export function FirstSteps(props: StepsProps) {
  const hasAllocations = props.summary.addresses.some(({ allocated }) => allocated > 0);
  const [wasEmpty] = useState(!hasAllocations);
  return wasEmpty || props.summary.networks === 0 ? <Steps {...props} hasAllocations={hasAllocations} /> : null;
}

function Steps({ client, can, summary, hasAllocations }: StepsProps & { readonly hasAllocations: boolean }) {
  const [isAdding, setAdding] = useState(false);
  const host = useFirstHost(client);
  const networks = summary.fullest.map(({ id, name, stats }) => ({ id, name, cidr: stats.cidr }));
  // A new installation has a built-in network, which does not count as completing the first step.
  const builtIn = networks.find(({ id }) => id === 'default');
  const network = networks.find((each) => each !== builtIn);
  const setup = `ippool setup libvirt ${network ? '--bridge br0 ' : ''}--server ${consoleUrlOf('')}`;
  const current = [network !== undefined, host !== undefined, hasAllocations].indexOf(false);
  return (
    <section class="first-steps" aria-labelledby="first-steps">
      <h2 id="first-steps">Welcome to ippool</h2>
      <p class="hint">Three steps give your first VM its address.</p>
      <ol>
        <Step title="Add a network" isDone={network !== undefined} isCurrent={current === 0}>
          {network ? (
            <p>
              <a class="address" href={linkTo('networks', network.id)}>
                {network.cidr}
              </a>{' '}
              is ready for VMs.
            </p>
          ) : (
            <p>
              Enter the subnet that your VMs are on, or import the list that you keep today.
              {builtIn && ` To try ippool out, use the built-in network ${builtIn.cidr}.`}
            </p>
          )}
          {can('operate') && (
            <p class="choices">
              <button type="button" class={network ? '' : 'primary'} onClick={() => setAdding(true)}>
                {network ? 'Add another' : 'Add the first network'}
              </button>
              <a class="button" href={linkTo('import')}>
                Import a file
              </a>
            </p>
          )}
        </Step>
        <Step title="Connect a hypervisor" isDone={host !== undefined} isCurrent={current === 1}>
          {host ? (
            <p class="text">The agent on {host.name} has registered. Its VMs get their addresses when they start.</p>
          ) : (
            <>
              <p>
                Run this as root on a libvirt host
                {network
                  ? `, with its bridge in ${network.cidr} in place of br0.`
                  : '. It creates a NAT network whose VMs boot with their addresses.'}
              </p>
              <CommandText look="block" text={setup} />
              <p class="choices">
                <CopyButton text={setup} />
                {can('admin') && <a href={linkTo('discovery', undefined, { add: '1' })}>Proxmox or a cloud instead</a>}
              </p>
              <p class="hint">
                <code>--dry-run</code> only prints what it would do. Skip this step if your scripts call the API.
              </p>
            </>
          )}
        </Step>
        <Step title="Give a VM its address" isDone={hasAllocations} isCurrent={current === 2}>
          <p>Start a VM on that hypervisor, or add it here first.</p>
          {can('allocate') && (
            <p class="choices">
              <a class={`button ${current === 2 ? 'primary' : ''}`} href={linkTo('vms', undefined, { add: '1' })}>
                Add a VM
              </a>
            </p>
          )}
        </Step>
      </ol>
      {isAdding && <AddNetwork client={client} onClose={() => setAdding(false)} />}
    </section>
  );
}

/** Polls until a host has registered, because the stream of changes does not report the registration of an agent. */
function useFirstHost(client: Client): Host | undefined {
  const [round, setRound] = useState(0);
  const loaded = useLoaded(undefined, () => client.hosts.list(), [client, round]);
  const host = loaded.value?.[0];
  useEffect(() => {
    if (host || !loaded.value) return undefined;
    const timer = setTimeout(() => setRound((last) => last + 1), POLL_MS);
    return () => clearTimeout(timer);
  }, [loaded]);
  return host;
}

interface StepProps {
  readonly title: string;
  readonly isDone: boolean;
  readonly isCurrent: boolean;
  readonly children: ComponentChildren;
}

function Step({ title, isDone, isCurrent, children }: StepProps) {
  return (
    <li class={isDone ? 'done' : ''} aria-current={isCurrent ? 'step' : undefined}>
      <h3>
        {title} {isDone && <small>done</small>}
      </h3>
      {children}
    </li>
  );
}
