import { growthNotes } from '../../api/wording/growth-text.ts';
import type { Client, Network } from '../../client/client.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import { useLoaded } from '../live.ts';

interface GrowthProps {
  readonly client: Client;
  readonly network: Network;
  /** The CIDR that is entered in the form. */
  readonly cidr: string;
}

/**
 * Lists the steps that the operator must take if a network grows to this CIDR, or the remaining steps if it has already
 * grown.
 */
export function GrowthSteps({ client, network, cidr }: GrowthProps) {
  const isSaved = cidr === network.cidr;

  const preview = async () => {
    if (network.kind === 'container' || !parseCidr(cidr)) return undefined;
    // Only a network that DHCP serves can have steps left, and that needs unique MACs.
    if (isSaved && !network.unique_mac) return undefined;

    // If the dry run is refused, saving shows the reason.
    const { growth } = await client.networks.resize(network.id, { cidr, dry_run: true });
    return { cidr, growth };
  };
  const { value } = useLoaded(undefined, preview, [network.id, cidr]);
  if (value?.cidr !== cidr || !value.growth) return null;

  const { growth } = value;
  return (
    <div class="outcome text" role="status">
      <strong>{isSaved ? 'This network has grown. Still to do:' : 'After you save:'}</strong>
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
