import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { HostLists } from '../../../core/host-lists/host-lists.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';

/** Wraps the view of an allocation for one response, which a host's program may save. Only a host's first address gets the note. */
export function withRecoveryNote<Located extends LocatedAllocation, View extends object>(
  view: (located: Located) => View,
  hostLists: Pick<HostLists, 'noteFor'>,
  scope: Scope,
): (located: Located) => View {
  let previousHost: string | undefined;
  return (located) => {
    const { host, migrating_to } = located.allocation.attributes;
    const noted = migrating_to ?? host;
    if (noted === undefined || noted === previousHost) return view(located);

    previousHost = noted;
    const recovery_note = hostLists.noteFor(scope, noted);
    return recovery_note === undefined ? view(located) : Object.assign(view(located), { recovery_note });
  };
}
