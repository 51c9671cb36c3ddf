import { invalid, macField } from '../../../api/validation/fields.ts';
import type { VmRequest } from '../../../api/schemas/vms.ts';
import type { Declaration, DeclaredNic } from '../../../features/hypervisors/vms/declaration.ts';
import type { VmReference } from '../../../features/hypervisors/vms/vm.ts';
import { hostReportOf } from './allocation-body.ts';

/** Converts the body of a PUT. @throws PoolError `invalid_request` */
export function declarationOf(reference: VmReference, body: VmRequest): Declaration {
  const nics = body.nics.map(nicOf);
  for (const [position, { name }] of nics.entries()) {
    if (nics.slice(0, position).some((nic) => nic.name === name)) {
      throw invalid(`nics[${position}].name`, `another NIC is also named ${name}`);
    }
  }

  const [first, second] = nics.filter(({ primary }) => primary);
  if (first && second) {
    throw invalid(
      `nics[${nics.indexOf(second)}].primary`,
      `${first.name} is primary too, and a VM has one default route`,
    );
  }

  if (body.force && !body.host) throw invalid('force', 'it requires host: name the host that takes over the VM');

  return {
    ...reference,
    nics,
    hostname: body.hostname === '' ? null : body.hostname,
    names: { aliases: body.aliases, ptr: body.ptr },
    report: hostReportOf(body),
    force: body.force ?? false,
    replace: body.replace ?? false,
    outsideRanges: true,
    description: body.description === '' ? null : body.description,
    ttl: body.ttl ?? undefined,
  };
}

function nicOf(nic: VmRequest['nics'][number], position: number): DeclaredNic {
  const { name, networks, vrf, mac, ips, pool, primary, primary_networks } = nic;
  const hasPreference = (primary_networks?.length ?? 0) > 0;
  if (hasPreference && primary === false) {
    throw invalid(`nics[${position}].primary_networks`, 'it cannot be combined with "primary": false');
  }
  return {
    name,
    networks,
    vrf: vrf ?? undefined,
    mac: mac === 'auto' ? mac : mac ? macField(`nics[${position}].mac`, mac) : undefined,
    ips: ips ?? undefined,
    pool: pool ?? undefined,
    primary: hasPreference || (primary ?? undefined),
    primaryNetworks: primary_networks ?? undefined,
  };
}
