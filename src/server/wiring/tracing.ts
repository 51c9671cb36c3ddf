import type { SpanExporter } from '@opentelemetry/sdk-trace';
import type { Config } from '../../config/config.ts';
import { INHERITED_COLLECTOR } from '../../config/monitoring-settings.ts';
import { PoolError } from '../../base/errors.ts';
import { packageVersion } from '../../base/process/version.ts';
import type { HttpLog } from '../http/error-handler.ts';
import type { SpanTracer } from './spans.ts';

/** This package is not bundled, because few sites need it and it is larger than all of ippool. */
const PACKAGE: string = '@opentelemetry/exporter-trace-otlp-http';

interface Package {
  readonly OTLPTraceExporter: new (options: { readonly url: string }) => SpanExporter;
}

/** Creates the span exporter for `--otlp`, or returns undefined without it. @throws PoolError `usage` if the package is missing */
export async function spansTo(
  { otlp, isOtlpInherited, nodeId }: Config,
  log: HttpLog,
): Promise<SpanTracer | undefined> {
  if (otlp === undefined) return undefined;

  let loaded: Package;
  try {
    loaded = (await import(PACKAGE)) as Package;
  } catch (cause) {
    const missing = `a package that is not installed: run npm install ${PACKAGE} next to ippool`;
    if (!isOtlpInherited) {
      throw new PoolError('usage', `--otlp needs ${missing}, or omit --otlp`, { field: '--otlp' }, cause);
    }

    log.warn({}, `${INHERITED_COLLECTOR} is ignored, because traces need ${missing}, or set OTEL_SDK_DISABLED=true`);
    return undefined;
  }

  const exporter = new loaded.OTLPTraceExporter({ url: `${otlp.replace(/\/$/, '')}/v1/traces` });
  const { SpanTracer } = await import('./spans.ts');
  return new SpanTracer({ exporter, version: packageVersion(), node: nodeId, log });
}
