// The session cookie is useless without this key. Unlike a cookie, the page's storage belongs to one port, and all its tabs share it.

const ITEM = 'ippool-session-key';

export function storedSessionKey(): string | null {
  try {
    return localStorage.getItem(ITEM);
  } catch {
    return null; // a browser that blocks cookies blocks the storage too, and a service without tokens needs neither
  }
}

/** @param key null forgets the key */
export function storeSessionKey(key: string | null): void {
  if (key === null) localStorage.removeItem(ITEM);
  else localStorage.setItem(ITEM, key);
}

/** Calls the listener when the user signs in or out in another tab. */
export function onSessionKeyChange(listener: () => void): void {
  addEventListener('storage', ({ key }) => {
    if (key === ITEM) listener();
  });
}
