// @ts-check
// The baseline for a command: prints the response to a GET. `import` would load undici as well.
const { get } = process.getBuiltinModule('node:http');

get(process.argv[2] ?? '', (response) => response.pipe(process.stdout));
