import { isRustDebug, setIn } from './environment.ts';
import { type CertificateFiles, type ServedTls, ServerTls } from './server-tls.ts';
import { isLoopback, PARSERS } from './setting-parsers.ts';
import type { SettingValue, SettingValues } from './setting-values.ts';
import { SETTING_ROWS } from './settings.ts';

/** A platform may set this variable for all of its programs, so a value that ippool cannot use must not stop the server. */
export const INHERITED_COLLECTOR = SETTING_ROWS.otlp.variable;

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
  /** The URL of the collector of traces. If undefined, none are sent. */
  readonly otlp?: string | undefined;
  /** Whether {@link INHERITED_COLLECTOR} has named the collector. */
  readonly isOtlpInherited?: boolean;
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
    otlp: isTracingDisabled(env) ? undefined : values.get('otlp'),
    isOtlpInherited: values.sourceOf('otlp') === INHERITED_COLLECTOR,
  };
}

/** Removes {@link INHERITED_COLLECTOR} unless it is an HTTP URL. A collector for gRPC is often written as HOST:PORT. */
export function withoutUnusableCollector(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const text = setIn(env, INHERITED_COLLECTOR);
  if (text === undefined || PARSERS.collectorUrl.parse(text) !== undefined) return env;
  return { ...env, [INHERITED_COLLECTOR]: undefined };
}

/** Returns a warning if traces were asked for, but none will be sent. */
export function tracingWarnings(values: SettingValues, env: NodeJS.ProcessEnv): string[] {
  const source = values.sourceOf('otlp');
  if (isTracingDisabled(env)) {
    const isOwn = source !== undefined && source !== INHERITED_COLLECTOR;
    return isOwn ? [`${source} has no effect, because OTEL_SDK_DISABLED is true`] : [];
  }

  if (source !== undefined || setIn(env, INHERITED_COLLECTOR) === undefined) return [];
  return [
    `${INHERITED_COLLECTOR} is ignored, because it is not an HTTP URL. To send traces, pass --otlp http://HOST:4318`,
  ];
}

function isTracingDisabled({ OTEL_SDK_DISABLED = '' }: NodeJS.ProcessEnv): boolean {
  return OTEL_SDK_DISABLED.trim().toLowerCase() === 'true';
}

function metricsPortAt(host: string, port: number, served: CertificateFiles | undefined): MetricsPort {
  const isLocal = isLoopback(host);
  return { host, port, isLocal, tls: isLocal || !served ? undefined : new ServerTls(served) };
}
