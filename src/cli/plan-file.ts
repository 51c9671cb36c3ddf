import { parse } from 'yaml';
import type { PlanRequest } from '../client/client.ts';
import { PoolError } from '../errors.ts';
import { readText } from './file.ts';

/** Reads what to plan: YAML, which JSON is, too. @throws PoolError `usage` */
export function readPlan(file: string): PlanRequest {
  const text = readText(file, 'FILE');
  try {
    const request: unknown = parse(text);
    if (typeof request === 'object' && request !== null) return request;
  } catch (cause) {
    const [line = ''] = (cause as Error).message.split('\n');
    throw new PoolError('usage', `${file} is not valid YAML: ${line}`, { field: 'FILE' }, cause);
  }
  throw new PoolError('usage', `${file} is not a plan: expected an object with a list of requirements`, {
    field: 'FILE',
  });
}
