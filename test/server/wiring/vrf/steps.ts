import * as fc from 'fast-check';

/** How a request refers to a network. */
export interface Reference {
  readonly by: 'id' | 'name' | 'cidr';
  readonly n: number;
}

/** A request, or a restart. Everything is an index: `vrf` into {@link VRFS}, where -1 names none; the others into what a run has. */
export type Step =
  | { readonly do: 'add'; readonly vrf: number; readonly cidr: number; readonly name: number }
  | { readonly do: 'resize'; readonly network: Reference; readonly vrf: number; readonly cidr: number }
  | { readonly do: 'remove'; readonly network: Reference; readonly vrf: number }
  | {
      readonly do: 'allocate';
      readonly network: Reference;
      readonly vrf: number;
      readonly vm: number;
      /** -1: any. */
      readonly ip: number;
    }
  | { readonly do: 'get' | 'release'; readonly network: Reference; readonly vrf: number; readonly vm: number }
  | { readonly do: 'releaseByIp' | 'history'; readonly ip: number; readonly vrf: number }
  | { readonly do: 'byId' | 'releaseById'; readonly n: number }
  | { readonly do: 'list'; readonly vrf: number }
  | { readonly do: 'restart' };

export const VRFS = ['default', 'blue'] as const;

const vrf = fc.integer({ min: -1, max: 1 });
const vm = fc.nat(3);
const cidr = fc.nat(2);
const ip = fc.oneof(fc.nat(15), fc.integer({ min: 1, max: 3 })); // a few more often, so that they have a history
const network = fc.record({ by: fc.constantFrom('id', 'name', 'cidr', 'cidr'), n: fc.nat(7) });

/** Steps over two VRFs that begin with the same CIDR and the same name. @param restarts how many of 10,000 steps restart */
export function stepsOf(restarts: number): fc.Arbitrary<readonly Step[]> {
  const step = (weight: number, name: Step['do'], more: Record<string, fc.Arbitrary<unknown>>) => ({
    weight,
    arbitrary: fc.record({ do: fc.constant(name), ...more }) as fc.Arbitrary<Step>,
  });
  const any = fc.oneof(
    step(1200, 'add', { vrf: fc.nat(1), cidr, name: fc.nat(2) }),
    step(600, 'resize', { network, vrf, cidr }),
    step(500, 'remove', { network, vrf }),
    step(2000, 'allocate', { network, vrf, vm, ip: fc.constant(-1) }),
    step(1000, 'allocate', { network, vrf, vm, ip }),
    step(500, 'get', { network, vrf, vm }),
    step(1000, 'release', { network, vrf, vm }),
    step(800, 'releaseByIp', { ip, vrf }),
    step(800, 'history', { ip, vrf }),
    step(500, 'byId', { n: fc.nat(15) }),
    step(600, 'releaseById', { n: fc.nat(15) }),
    step(500 - restarts, 'list', { vrf }),
    step(restarts, 'restart', {}),
  );
  return fc
    .array(any, { minLength: 4, maxLength: 24 })
    .map((steps) => [{ do: 'add', vrf: 0, cidr: 0, name: 0 }, { do: 'add', vrf: 1, cidr: 0, name: 0 }, ...steps]);
}
