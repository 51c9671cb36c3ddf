import type { Origin } from '../records/events.ts';

/** No call begins until it is lifted. */
export interface FreezeSet extends Origin {
  readonly type: 'freeze_set';
  /** Absent: all providers, also those that are added later. */
  readonly provider?: string;
  readonly reason?: string;
}

export interface FreezeLifted extends Origin {
  readonly type: 'freeze_lifted';
  /** Absent: every freeze. */
  readonly provider?: string;
}

/** A time of each day, by the wall clock of a time zone. */
export interface QuietHours {
  /** `HH:MM`, inclusive. If it is after `to`, the time includes midnight. */
  readonly from: string;
  /** `HH:MM`, exclusive. */
  readonly to: string;
  /** Of the IANA database, such as `Europe/Berlin`. */
  readonly time_zone: string;
}

/** When, and how often, proposals may begin to change a provider. Absent: the default. */
export interface ChangeLimits {
  readonly changes_per_hour?: number;
  readonly quiet_hours?: QuietHours;
}

/** It replaces the limits of a provider. */
export interface LimitsSet extends Origin, ChangeLimits {
  readonly type: 'provider_limits_set';
  readonly provider: string;
}

export type ControlEvent = FreezeSet | FreezeLifted | LimitsSet;
