import type { Page } from 'playwright-core';

/** The calls of the API that a page makes from now on, with their queries; without its stream. The list grows. */
export function callsOf(page: Page): string[] {
  const calls: string[] = [];
  page.on('request', (request) => {
    const [, call] = request.url().split('/api/v1');
    if (call !== undefined && call !== '/activity' && request.resourceType() === 'fetch') calls.push(call);
  });
  return calls;
}
