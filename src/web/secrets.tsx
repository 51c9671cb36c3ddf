import { useEffect } from 'preact/hooks';
import { Dialog } from './parts.tsx';
import type { ShownSecret } from './store.ts';

/** Shows a secret that cannot be retrieved later. Only "Done" closes it, and the browser asks before it leaves the page. */
export function SecretDialog({ secret, onDone }: { readonly secret: ShownSecret; readonly onDone: () => void }) {
  useEffect(() => {
    const ask = (event: Event) => event.preventDefault();
    addEventListener('beforeunload', ask);
    return () => removeEventListener('beforeunload', ask);
  }, []);

  return (
    <Dialog title={secret.title} action="Done" canCancel={false} onClose={onDone} onSubmit={() => Promise.resolve()}>
      {secret.content}
    </Dialog>
  );
}
