import { useState } from 'preact/hooks';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import type { PossibleRouter } from '../../importer/rows/file-rows.ts';
import { allocationOfRouter } from '../../importer/checks/gateways.ts';
import { allocationNameOf } from '../allocations/name.tsx';
import { useLoaded } from '../live.ts';
import { Dialog, Pending } from '../parts.tsx';

interface OfferProps {
  readonly client: Client;
  readonly router: PossibleRouter;
}

/** Says that an address of the file is not the gateway. Once the file is imported, it offers to make it the gateway. */
export function RouterOffer({ client, router, isImported }: OfferProps & { readonly isImported: boolean }) {
  const [step, setStep] = useState<'offered' | 'asking' | 'done'>('offered');
  const { ip, cidr } = router;
  if (step === 'done') return <li role="status">{`${ip} is now the gateway of ${cidr}.`}</li>;

  return (
    <li>
      {`The file lists ${ip}, but it is not the gateway of ${cidr}. `}
      {isImported ? (
        <button type="button" onClick={() => setStep('asking')}>
          Make {ip} the gateway
        </button>
      ) : (
        'If it is the router, you can make it the gateway here after the import.'
      )}
      {step === 'asking' && (
        <MakeGateway
          client={client}
          router={router}
          onDone={() => setStep('done')}
          onClose={() => setStep((now) => (now === 'done' ? now : 'offered'))}
        />
      )}
    </li>
  );
}

function MakeGateway(props: OfferProps & { readonly onDone: () => void; readonly onClose: () => void }) {
  const { client, router, onDone, onClose } = props;
  const { ip, cidr, vrf } = router;
  const load = async (): Promise<{ id: string; allocation: NetworkAllocation | undefined }> => {
    const { id } = await client.networks.get(cidr, { vrf });
    // Any other allocation is kept. The service then refuses the gateway, and names the owner.
    return { id, allocation: await allocationOfRouter(client, id, router) };
  };
  const { value, error } = useLoaded(undefined, load, [client, router]);

  const body = { gateway: ip, ...(value?.allocation && { router: value.allocation.id }) };
  const id = value?.id ?? cidr;

  return (
    <Dialog
      title={`Make ${ip} the gateway of ${cidr}?`}
      action="Make it the gateway"
      isReady={value !== undefined}
      dryRun={({ networks }) => networks.update(id, { ...body, dry_run: true })}
      onClose={onClose}
      onSubmit={() => client.networks.update(id, body).then(onDone)}
    >
      {!value && <Pending error={error} />}
      {value?.allocation && (
        <p class="text">
          A gateway cannot be allocated. The allocation of {allocationNameOf(value.allocation) || ip} is released, and a
          reservation keeps its name and description.
        </p>
      )}
    </Dialog>
  );
}
