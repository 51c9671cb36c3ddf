import type { WithRemedy } from '../../base/remedy.ts';

/** How urgently an operator must act: not at all (`ok`), soon (`warning`), or now (`problem`). `unknown` means that it was not checked. */
export type DiagnosisLevel = 'ok' | 'unknown' | 'warning' | 'problem';

/** Why `status --check` leaves something out. `login`: it needs one. `reported`: the service reports it. */
export type DoctorOnly = 'writes' | 'broadcasts' | 'slow' | 'login' | 'advice' | 'reported';

/** With the level `ok`, a remedy is only a suggestion. */
export interface Diagnosis extends WithRemedy {
  readonly about: string;
  readonly level: DiagnosisLevel;
  /** Describes the state that was found, including any measured value. */
  readonly what: string;
  /** Keeps this finding out of `status --check`, although its check has a code. */
  readonly doctorOnly?: DoctorOnly;
}

export const ok = (about: string, what: string): Diagnosis => ({ about, level: 'ok', what });
/** Suggests an improvement that an operator may decline. It does not affect the exit code. */
export const offer = (about: string, what: string, remedy: string): Diagnosis => ({ ...ok(about, what), remedy });
export const unknown = (about: string, what: string, remedy?: string): Diagnosis => ({
  about,
  level: 'unknown',
  what,
  ...(remedy !== undefined && { remedy }),
});
export const warning = (about: string, what: string, remedy: string): Diagnosis => {
  return { about, level: 'warning', what, remedy };
};
export const problem = (about: string, what: string, remedy: string): Diagnosis => {
  return { about, level: 'problem', what, remedy };
};

export const doctorOnly = (reason: DoctorOnly, finding: Diagnosis): Diagnosis => ({ ...finding, doctorOnly: reason });

/** The finding for a host without ippool. It is not a warning, because doctor may also be run before the setup. */
export const NOT_SET_UP = unknown(
  'Setup',
  'this host has neither a service nor an agent',
  'on a hypervisor, run ippool setup libvirt or ippool setup proxmox; for the service alone, ippool setup server. A host with vm-hook.sh needs no setup',
);

/** What the pointer to `ippool status` is about. */
export const SITE = 'Site';

export const AGENT_TO_SERVICE = 'Agent to service';
