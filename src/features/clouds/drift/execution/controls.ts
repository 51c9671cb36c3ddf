import type { ControlEvent, FreezeSet, LimitsSet } from './control-events.ts';

/** The freezes and limits of providers. They are stored by name, so removing a provider and adding it again does not clear them. */
export class Controls {
  /** The freezes by provider name. The key undefined holds the freeze of all providers. */
  readonly freezes = new Map<string | undefined, FreezeSet>();
  /** The limits by provider name, only for providers that override the defaults. */
  readonly limits = new Map<string, LimitsSet>();

  /** Returns the freeze that applies to a provider, if any. */
  findFreeze(provider: string): FreezeSet | undefined {
    return this.freezes.get(undefined) ?? this.freezes.get(provider);
  }

  apply(event: ControlEvent): void {
    if (event.type === 'freeze_set') {
      this.freezes.set(event.provider, event);
    } else if (event.type === 'provider_limits_set') {
      if ((event.changes_per_hour ?? event.quiet_hours) === undefined) this.limits.delete(event.provider);
      else this.limits.set(event.provider, event);
    } else if (event.provider === undefined) {
      this.freezes.clear();
    } else {
      this.freezes.delete(event.provider);
    }
  }

  snapshot(): ControlEvent[] {
    return [...this.freezes.values(), ...this.limits.values()];
  }
}
