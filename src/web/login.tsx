import { useState } from 'preact/hooks';
import { Unreachable } from '../client/errors.ts';
import { ErrorMessage, Field } from './parts.tsx';
import { consoleUrlOf } from './root.ts';
import { type ConsoleSession, signIn } from './session.ts';

/** The sign-in page. */
export function LoginPage({ session, onDone }: { readonly session: ConsoleSession; readonly onDone: () => void }) {
  const [token, setToken] = useState('');
  const [error, setError] = useState<unknown>();
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    setError(undefined);
    signIn(token.trim()).then(onDone, (problem: unknown) => {
      if (!(problem instanceof Unreachable)) setToken('');
      setError(problem);
    });
  };

  if (session.has_no_tokens) return <NoTokensPage />;

  // Over plain HTTP, anyone on the network path could read the token, and the browser would not store the session cookie.
  if (!isSecureContext) {
    return (
      <main class="login">
        <h1>ippool</h1>
        <p class="problem" role="alert">
          This page came over plain HTTP, so nobody can sign in safely.
        </p>
        <p>
          Start ippool with <code>--tls-cert</code> and <code>--tls-key</code>, or forward its port to your machine:
        </p>
        <Tunnel />
      </main>
    );
  }

  return (
    <main class="login">
      <h1>ippool</h1>
      {session.has_provider && (
        <a
          class="button primary"
          href={consoleUrlOf(`/login?next=${encodeURIComponent(location.pathname + location.hash)}`)}
        >
          Sign in
        </a>
      )}
      <form onSubmit={submit}>
        <Field label="Token" value={token} onInput={setToken} placeholder="ipp_…" isRequired isSecret />
        <button type="submit" class={session.has_provider ? '' : 'primary'}>
          Sign in with the token
        </button>
      </form>
      <ErrorMessage error={error} />
      <p class="hint">
        An admin creates a token with <code>ippool token create NAME --role operator</code>
      </p>
    </main>
  );
}

function NoTokensPage() {
  return (
    <main class="login">
      <h1>ippool</h1>
      <p class="problem" role="alert">
        This server has no tokens, so it serves only its own machine.
      </p>
      <p>Create a token on that machine, and reload this page:</p>
      <code class="block">ippool token create admin --role admin</code>
      <p>Hooks and other programs then need tokens too. To go on without them, forward the port to your machine:</p>
      <Tunnel />
    </main>
  );
}

function Tunnel() {
  const isTls = location.protocol === 'https:';
  return (
    <>
      <code class="block">
        ssh -L 8080:localhost:{location.port || (isTls ? '443' : '80')} {location.hostname}
      </code>
      <p>
        Then open <code>{location.protocol}//localhost:8080</code>.
      </p>
    </>
  );
}
