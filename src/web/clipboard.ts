/** Puts a text on the clipboard. Call it in response to a click or a key. */
export async function copyText(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text);
  const fill = (event: ClipboardEvent) => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  addEventListener('copy', fill);
  // oxlint-disable-next-line typescript/no-deprecated -- a page that came over plain HTTP has no other way
  const isCopied = document.execCommand('copy');
  removeEventListener('copy', fill);
  if (!isCopied) throw new Error('The browser refused to copy');
}
