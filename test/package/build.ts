/** The arguments of Node for `npm run package`, without the compilation: the runner has done that, and other tests use dist/. */
export const BUILD = ['--import', 'tsx', 'scripts/package/main.ts'] as const;
