import { type Command, CONNECTION_FLAGS } from '../command.ts';

export const login: Command = {
  words: 'login',
  group: 'Service',
  operand: '<url>',
  help: 'Save the URL and the CA of a service, and a token from a prompt or standard input',
  flags: [
    { name: 'fingerprint', kind: 'text', help: "SHA-256 fingerprint of the service's CA, instead of --cacert" },
    ...CONNECTION_FLAGS.filter(({ name }) => ['cacert', 'cert', 'key', 'json'].includes(name)),
  ],
  examples: ['login https://ippool.example.com:8080', 'login https://hv1:8080 --cacert server-ca.pem'],
  isLocal: true,
  run: async (context) => (await import('../connect/new-login.ts')).logIn(context),
};

export const logout: Command = {
  words: 'logout',
  group: 'Service',
  help: 'Remove the saved URL, CA, and token; the token itself stays valid',
  flags: CONNECTION_FLAGS.filter(({ name }) => name === 'json'),
  examples: ['logout'],
  isLocal: true,
  run: async ({ out, env }) => {
    const { removeLogin } = await import('../connect/login.ts');
    const path = removeLogin(env);
    await out.value({ removed: path ?? null }, path === undefined ? 'You are not logged in.' : `Removed ${path}.`);
    return 0;
  },
};
