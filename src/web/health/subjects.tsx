import type { Finding } from '../../client/client.ts';
import { linkTo } from '../route.ts';

type Subject = Finding['objects'][number];

function linkOf({ kind, id, vrf, at }: Subject): string {
  if (kind === 'reservation') return linkTo('networks', undefined, { containing: at, vrf, kind: 'network' });
  return linkTo(kind === 'allocation' ? 'allocations' : 'networks', id);
}

/** Links to the networks and addresses that a finding is about. */
export function Subjects({ objects }: { readonly objects: readonly Subject[] }) {
  return (
    <div class="subjects">
      {objects.map((object) => (
        <span key={object.id}>
          <a class="address" href={linkOf(object)}>
            {object.at}
          </a>{' '}
          {object.vrf !== 'default' && <small>in VRF {object.vrf}</small>}
        </span>
      ))}
    </div>
  );
}
