import { useState } from 'preact/hooks';
import type { Client } from '../../client/client.ts';
import { Field, Problem, Select } from '../parts.tsx';
import { linkTo } from '../route.ts';

interface FirstVmProps {
  readonly client: Client;
  /** The first one is suggested. */
  readonly networks: readonly { readonly id: string; readonly name: string; readonly cidr: string }[];
}

/** Allocates an address for a VM, and says what the VM needs to use it. */
export function FirstVm({ client, networks }: FirstVmProps) {
  const [vm, setVm] = useState('');
  const [chosen, setChosen] = useState<string>();
  const [result, setResult] = useState<{ readonly vm: string; readonly ip: string; readonly gateway: string | null }>();
  const [error, setError] = useState<unknown>();
  const network = chosen ?? networks[0]?.id;
  if (network === undefined) return <p class="hint">It needs a network first.</p>;
  const allocate = async (vm_id: string) => {
    const { gateway } = await client.networks.get(network);
    const { ip } = await client.allocations.create({ network, vm_id, hostname: vm_id });
    setResult({ vm: vm_id, ip, gateway });
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    setError(undefined);
    setResult(undefined);
    allocate(vm.trim()).catch(setError);
  };
  const options = Object.fromEntries(networks.map(({ id, name, cidr }) => [id, `${cidr} ${name}`]));
  return (
    <form onSubmit={submit}>
      <Field label="VM name" value={vm} onInput={setVm} placeholder="web1" isRequired />
      {networks.length > 1 && (
        <Select<string> label="In the network" value={network} options={options} onChange={setChosen} />
      )}
      <button type="submit">Get its address</button>
      <Problem error={error} />
      {result && (
        <p class="outcome text" role="status">
          <a href={linkTo('vms', result.vm)}>{result.vm}</a> has <span class="address">{result.ip}</span>, with{' '}
          {result.gateway === null ? (
            'no gateway'
          ) : (
            <>
              the gateway <span class="address">{result.gateway}</span>
            </>
          )}
          .
        </p>
      )}
    </form>
  );
}
