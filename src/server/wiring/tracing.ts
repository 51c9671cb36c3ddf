import type { SpanExporter } from '@opentelemetry/sdk-trace';
import type { Config } from '../../config/config.ts';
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
export async function spansTo({ otlp, nodeId }: Config, log: HttpLog): Promise<SpanTracer | undefined> {
  if (otlp === undefined) return undefined;
  const loaded = (await import(PACKAGE).catch((cause: unknown) => {
    const text = `--otlp needs a package that is not installed: run npm install ${PACKAGE} next to ippool, or omit --otlp`;
    throw new PoolError('usage', text, { field: '--otlp' }, cause);
  })) as Package;
  const exporter = new loaded.OTLPTraceExporter({ url: `${otlp.replace(/\/$/, '')}/v1/traces` });
  const { SpanTracer } = await import('./spans.ts');
  return new SpanTracer({ exporter, version: packageVersion(), node: nodeId, log });
}
