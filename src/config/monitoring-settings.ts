import { isRustDebug } from './environment.ts';
import { type CertificateFiles, type ServedTls, ServerTls } from './server-tls.ts';
import { isLoopback, parseHost, parseUrl, wholeNumber } from './setting-parsers.ts';
import type { SettingValues } from './setting-values.ts';

export const LOG_LEVELS = ['error', 'warn', 'info', 'debug', 'trace'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];
export type LogFormat = 'json' | 'text';

/** A separate port for metrics. */
export interface MetricsPort {
  readonly host: string;
  readonly port: number;
  /** Whether only programs on this machine can connect: they need no token. */
  readonly isLocal: boolean;
  /** A separate instance from the API's, because each server reloads a changed certificate independently. */
  readonly tls: ServedTls | undefined;
}

export interface MonitoringSettings {
  /** `off` disables metrics. If undefined, GET /metrics is served only on the API's port. */
  readonly metrics: MetricsPort | 'off' | undefined;
  /** The URL of an OpenTelemetry collector. If undefined, requests are not traced. */
  readonly otlp: string | undefined;
  readonly logLevel: LogLevel;
  /** The default is text on a terminal, and JSON otherwise. */
  readonly logFormat: LogFormat | undefined;
}

export const UNWATCHED: MonitoringSettings = {
  metrics: 'off',
  otlp: undefined,
  logLevel: 'info',
  logFormat: undefined,
};

const PORT_RULE = 'must be a port, an address with a port such as 10.0.0.5:9464, or off';

/** @param served the certificate of the API @throws PoolError `usage` */
export function monitoringSettings(
  values: SettingValues,
  env: NodeJS.ProcessEnv,
  served: CertificateFiles | undefined,
): MonitoringSettings {
  const isDebug = values.valueOf('debug') === undefined ? isRustDebug(env) : values.flag('debug');
  return {
    metrics: values.text('metrics-port', (text) => parseMetricsPort(text, served), PORT_RULE),
    otlp: values.text('otlp', parseUrl, 'must be a URL such as http://127.0.0.1:4318'),
    logLevel: isDebug
      ? 'trace'
      : (values.text('log-level', oneOf(LOG_LEVELS), `must be ${LOG_LEVELS.join(', ')}`) ?? 'info'),
    logFormat: values.text('log-format', oneOf(['json', 'text']), 'must be json or text'),
  };
}

function parseMetricsPort(text: string, served: CertificateFiles | undefined): MetricsPort | 'off' | undefined {
  if (text === 'off') return text;
  const [, named = '127.0.0.1', digits = ''] = /^(?:(.+):)?(\d+)$/.exec(text) ?? [];
  const host = parseHost(named.replace(/^\[(.*)\]$/, '$1'));
  const port = wholeNumber(digits, 65_535);
  if (host === undefined || Number.isNaN(port)) return undefined;
  const isLocal = isLoopback(host);
  return { host, port, isLocal, tls: isLocal || !served ? undefined : new ServerTls(served) };
}

function oneOf<T extends string>(names: readonly T[]): (text: string) => T | undefined {
  return (text) => names.find((name) => name === text);
}
