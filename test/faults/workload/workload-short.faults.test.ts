import { describe, it } from 'node:test';
import { runSeeds } from './suite.ts';

describe('a few seeds of the workload', () => {
  it('pass on the journal', () => runSeeds('journal', 12));
  it('pass on PostgreSQL', () => runSeeds('postgres', 2));
  it('pass on etcd', () => runSeeds('etcd', 2));
});
