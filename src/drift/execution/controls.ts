import type { ControlEvent, FreezeSet, LimitsSet } from './control-events.ts';

/** The freezes and the limits of providers. They belong to a name, so that removing a provider and adding it again evades none. */
export class Controls {
  /** By the name of the provider; undefined: that of all. */
  readonly freezes = new Map<string | undefined, FreezeSet>();
  /** Those that differ from the defaults. */
  readonly limits = new Map<string, LimitsSet>();

  /** The freeze that stops a provider; undefined: none. */
  findFreeze(provider: string): FreezeSet | undefined {
    return this.freezes.get(undefined) ?? this.freezes.get(provider);
  }

  apply(event: ControlEvent): void {
    if (event.type === 'freeze_set') this.freezes.set(event.provider, event);
    else if (event.type === 'provider_limits_set') {
      if ((event.changes_per_hour ?? event.quiet_hours) === undefined) this.limits.delete(event.provider);
      else this.limits.set(event.provider, event);
    } else if (event.provider === undefined) this.freezes.clear();
    else this.freezes.delete(event.provider);
  }

  snapshot(): ControlEvent[] {
    return [...this.freezes.values(), ...this.limits.values()];
  }
}
