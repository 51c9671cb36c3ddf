// The entry point of `npm test`.
import './runner/main.ts';
