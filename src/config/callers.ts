import type { CertificateFiles } from './server-tls.ts';
import { readSettingsText } from './input-file.ts';
import { isLoopback } from './setting-parsers.ts';
import type { SettingValues } from './setting-values.ts';

/** The settings that decide who may call the service while no token exists. */
export interface CallerSettings {
  /** The secret of the first token. */
  readonly adminToken: string | undefined;
  /** Whether only programs on this machine, or clients with a certificate, can connect. */
  readonly isLocal: boolean;
  /** Whether a new service without a token may be open to others. */
  readonly insecureNoAuth: boolean;
  /** Whether the service must never be open to others without a token. It overrides `insecureNoAuth`. */
  readonly requireToken: boolean;
}

export const LOCAL_CALLERS: CallerSettings = {
  adminToken: undefined,
  isLocal: true,
  insecureNoAuth: false,
  requireToken: false,
};

interface Listener {
  readonly host: string;
  readonly socket: string | undefined;
  readonly tls: CertificateFiles | undefined;
}

const SECRET_RULE = 'must be a readable file with 32 to 256 letters, digits, and _ ~ + / = -';

/** @throws PoolError `usage` */
export function callerSettings(values: SettingValues, { host, socket, tls }: Listener): CallerSettings {
  return {
    adminToken: values.text('admin-token-file', readSecret, SECRET_RULE),
    isLocal: socket !== undefined || isLoopback(host) || tls?.clientCa !== undefined,
    insecureNoAuth: values.flag('insecure-no-auth'),
    requireToken: values.flag('require-token'),
  };
}

function readSecret(file: string): string | undefined {
  const text = readSettingsText(file, 'admin-token-file').trim();
  return /^[\w~+/=-]{32,256}$/.test(text) ? text : undefined;
}
