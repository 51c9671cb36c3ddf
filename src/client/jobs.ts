import type { Job, JobResult, UseOfNetwork } from '../api/schemas/jobs.ts';
import type { PlacementQuery } from './records.ts';
import type { Transport } from './transport.ts';

/** Background jobs, and the report that one of them sums up. */
export class JobsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<Job[]> {
    return this.#transport.json('GET /api/v1/jobs');
  }

  /** Runs a job now; only with `dry_run: false` it changes anything. */
  run(name: string, request: { readonly dry_run?: boolean } = {}): Promise<JobResult> {
    return this.#transport.json('POST /api/v1/jobs/{job}/run', { params: { job: name }, body: request });
  }

  /** How each network is used. */
  report(query: PlacementQuery = {}): Promise<UseOfNetwork[]> {
    return this.#transport.json('GET /api/v1/report', { query: { ...query } });
  }
}
