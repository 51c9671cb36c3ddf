/** The most severe first. */
export const DRIFT_SEVERITY_ORDER = ['critical', 'warning', 'info'] as const;
export type DriftSeverity = (typeof DRIFT_SEVERITY_ORDER)[number];

/** The kinds of drift, each with its severity unless a rule sets another. docs/concepts/drift.md explains them. */
export const DEFAULT_SEVERITIES = {
  overlap: 'critical',
  cidr_mismatch: 'critical',
  mac_mismatch: 'critical',
  in_use_but_free: 'critical',
  unmanaged: 'warning',
  missing: 'warning',
  moved: 'warning',
  unseen: 'warning',
  unlinked: 'info',
  name_mismatch: 'info',
  tag_mismatch: 'info',
  declined: 'info',
  default_network: 'info',
} as const satisfies Readonly<Record<string, DriftSeverity>>;
export type DriftKind = keyof typeof DEFAULT_SEVERITIES;
export const DRIFT_KINDS = Object.keys(DEFAULT_SEVERITIES) as readonly DriftKind[];

/** The ways to resolve a drift. Each changes only ippool's own state, never the real network. */
export type Remedy = 'import' | 'link' | 'unlink' | 'correct' | 'adopt' | 'decline' | 'release';
