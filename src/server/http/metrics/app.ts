import Koa from 'koa';
import { METRICS_OPERATIONS } from '../../../api/operations/service.ts';
import { anonymous } from '../access.ts';
import { admission, refuseUnreadable } from '../admission.ts';
import type { AppOptions } from '../app-options.ts';
import { createRouter } from '../endpoints.ts';
import { errorHandler, logLateErrors } from '../error-handler.ts';
import { metricsHandlers } from '../routes/metrics.ts';
import type { RequestHandler } from '../send.ts';
import { unrouted } from '../unrouted.ts';

/** Creates the request listener for a separate metrics port. It keeps working while the API's port refuses requests as overloaded. */
export function createMetricsHandler(options: AppOptions): RequestHandler {
  const { log, logRequests, identify = anonymous, metrics } = options;
  const app = new Koa();
  logLateErrors(app, log);
  app.use(errorHandler(log, logRequests));
  app.use(refuseUnreadable);
  app.use(admission(options));
  app.use(unrouted);
  app.use(createRouter(METRICS_OPERATIONS, metricsHandlers(metrics), { identify, limits: undefined }).routes());
  return app.callback();
}
