import type { Job, JobResult, UseOfNetwork } from '../api/schemas/jobs.ts';
import type { PlacementQuery } from './records.ts';
import type { Transport } from './transport.ts';

/** Background jobs, and the utilization report that one of the jobs summarizes. */
export class JobsClient {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  list(): Promise<Job[]> {
    return this.#transport.json('GET /api/v1/jobs');
  }

  /** Runs a job now. It changes nothing unless `dry_run` is false. */
  run(name: string, request: { readonly dry_run?: boolean } = {}): Promise<JobResult> {
    return this.#transport.json('POST /api/v1/jobs/{job}/run', { params: { job: name }, body: request });
  }

  /** Returns the utilization of each network. */
  report(query: PlacementQuery = {}): Promise<UseOfNetwork[]> {
    return this.#transport.json('GET /api/v1/report', { query: { ...query } });
  }
}
