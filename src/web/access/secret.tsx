import { CopyButton } from '../parts.tsx';

/**
 * Generates a secret with 256 random bits. The browser generates it so that the user sees it before it takes effect, and the service never
 * has to send it back.
 */
export function newBrowserSecret(prefix: string): string {
  const bytes = crypto.getRandomValues(new Uint8Array(32));
  const text = btoa(String.fromCharCode(...bytes));
  // Tokens end up in other programs' headers and URLs, so they use URL-safe Base64. Webhook secrets need standard Base64.
  return prefix + (prefix === 'ipp_' ? text.replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '') : text);
}

/** Shows a secret that cannot be retrieved later, with a button that copies it. */
export function SecretNotice({ value, hint }: { readonly value: string; readonly hint: string }) {
  return (
    <div class="secret">
      <strong>Copy this secret now</strong>
      <code>{value}</code>
      <CopyButton text={value} />
      <p class="hint">{hint}</p>
    </div>
  );
}
