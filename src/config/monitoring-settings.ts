import { isRustDebug } from './environment.ts';
import { type CertificateFiles, type ServedTls, ServerTls } from './server-tls.ts';
import { isLoopback } from './setting-parsers.ts';
import type { SettingValue, SettingValues } from './setting-values.ts';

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
  readonly logLevel: SettingValue<'log-level'>;
}

/** @param served the certificate of the API @throws PoolError `usage` */
export function monitoringSettings(
  values: SettingValues,
  env: NodeJS.ProcessEnv,
  served: CertificateFiles | undefined,
): MonitoringSettings {
  const isDebug = values.given('debug') ?? isRustDebug(env);
  const port = values.get('metrics-port');
  return {
    metrics: typeof port === 'object' ? metricsPortAt(port.host, port.port, served) : port,
    logLevel: isDebug ? 'trace' : values.get('log-level'),
  };
}

function metricsPortAt(host: string, port: number, served: CertificateFiles | undefined): MetricsPort {
  const isLocal = isLoopback(host);
  return { host, port, isLocal, tls: isLocal || !served ? undefined : new ServerTls(served) };
}
