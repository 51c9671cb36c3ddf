/** What an operator should do about something: nothing, something soon, or something now. `unknown`: it could not be checked. */
export type Level = 'ok' | 'unknown' | 'warning' | 'problem';

export interface Diagnosis {
  readonly about: string;
  readonly level: Level;
  /** How it is, with the value. */
  readonly what: string;
  /** What to do; absent: nothing. With the level `ok`, it is optional. */
  readonly remedy?: string;
}

export const ok = (about: string, what: string): Diagnosis => ({ about, level: 'ok', what });
/** An improvement that an operator may decline. It changes no exit code. */
export const offer = (about: string, what: string, remedy: string): Diagnosis => ({ ...ok(about, what), remedy });
export const unknown = (about: string, what: string, remedy?: string): Diagnosis => ({
  ...{ about, level: 'unknown', what },
  ...(remedy !== undefined && { remedy }),
});
export const warning = (about: string, what: string, remedy: string): Diagnosis => {
  return { about, level: 'warning', what, remedy };
};
export const problem = (about: string, what: string, remedy: string): Diagnosis => {
  return { about, level: 'problem', what, remedy };
};

/** It is no warning, because doctor also checks a host before its setup. */
export const NOT_SET_UP = unknown(
  'Setup',
  'this host has neither a service nor an agent',
  'on a hypervisor, run ippool setup libvirt or ippool setup proxmox; for the service alone, ippool setup server',
);
