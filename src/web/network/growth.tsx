import { growthNotes } from '../../api/growth-text.ts';
import type { Client, Network } from '../../client/client.ts';
import { parseCidr } from '../../net/cidr.ts';
import { useLoaded } from '../live.ts';

interface GrowthProps {
  readonly client: Client;
  readonly network: Network;
  /** As entered in the form. */
  readonly cidr: string;
}

/** What the operator must do if a served network gets this CIDR, or what is left to do if it has it already. */
export function GrowthSteps({ client, network, cidr }: GrowthProps) {
  // DHCP serves only networks with unique MACs. If the dry run is refused, saving shows the reason.
  const preview = async () =>
    network.unique_mac && parseCidr(cidr)
      ? { cidr, ...(await client.networks.resize(network.id, { cidr, dry_run: true })) }
      : undefined;
  const { value } = useLoaded(undefined, preview, [network.id, cidr]);
  const growth = value?.cidr === cidr ? value.growth : undefined;
  if (!growth) return null;
  return (
    <div class="outcome text" role="status">
      <strong>{cidr === network.cidr ? 'This network has grown. Still to do:' : 'After you save:'}</strong>
      <ol>
        {growth.steps.map((step) => (
          <li key={step}>{step}</li>
        ))}
      </ol>
      {growthNotes(growth).map((note) => (
        <p key={note}>{note}</p>
      ))}
    </div>
  );
}
