import type { DriftOrigin } from '../../../observed/records/events.ts';

/** Freezes a provider: no call to it begins until the freeze is lifted. */
export interface FreezeSet extends DriftOrigin {
  readonly type: 'freeze_set';
  /** If absent, the freeze applies to all providers, including those that are added later. */
  readonly provider?: string;
  readonly reason?: string;
}

export interface FreezeLifted extends DriftOrigin {
  readonly type: 'freeze_lifted';
  /** If absent, every freeze is lifted. */
  readonly provider?: string;
}

/** A daily period, in the local time of a time zone. */
export interface QuietHours {
  /** `HH:MM`, inclusive. If it is later than `to`, the period spans midnight. */
  readonly from: string;
  /** `HH:MM`, exclusive. */
  readonly to: string;
  /** An IANA time zone name, such as `Europe/Berlin`. */
  readonly time_zone: string;
}

/** Limits when, and how often, proposals may begin to change a provider. An absent field means the default. */
export interface ChangeLimits {
  readonly changes_per_hour?: number;
  readonly quiet_hours?: QuietHours;
}

/** Replaces the limits of a provider. */
export interface LimitsSet extends DriftOrigin, ChangeLimits {
  readonly type: 'provider_limits_set';
  readonly provider: string;
}

export type ControlEvent = FreezeSet | FreezeLifted | LimitsSet;
