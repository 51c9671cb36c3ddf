import type { Finding } from '../../client/client.ts';
import { NetworkLink } from '../networks/names.tsx';
import { linkTo } from '../route.ts';

type Subject = Finding['objects'][number];

function linkOf({ kind, id, vrf, at }: Subject): string {
  if (kind === 'reservation') return linkTo('networks', undefined, { containing: at, vrf, kind: 'network' });
  return linkTo('allocations', id);
}

/** Links to the networks and addresses that a finding is about. */
export function Subjects({ objects }: { readonly objects: readonly Subject[] }) {
  return (
    <div class="subjects">
      {objects.map((object) => (
        <span key={object.id}>
          {object.kind === 'allocation' || object.kind === 'reservation' ? (
            <a class="address" href={linkOf(object)}>
              {object.at}
            </a>
          ) : (
            <NetworkLink id={object.id} cidr={object.at} />
          )}{' '}
          {object.vrf !== 'default' && <small>in VRF {object.vrf}</small>}
        </span>
      ))}
    </div>
  );
}
