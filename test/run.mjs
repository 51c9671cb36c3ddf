// The entry point of `npm test`. Node 20 cannot load TypeScript by itself, so this file registers tsx first.
import 'tsx';

await import('./runner/main.ts');
