import { syncBuiltinESMExports } from 'node:module';

/** Replaces methods for a while. Unlike the mocks of node:test, it does not record calls, of which a run makes very many. */
export class Patches {
  readonly #undo: (() => void)[] = [];

  /** @param replace gets the original, and returns its replacement */
  add<T extends object, K extends keyof T>(object: T, name: K, replace: (original: T[K]) => unknown): void {
    const own = Object.getOwnPropertyDescriptor(object, name);
    const value = replace(object[name]);
    Object.defineProperty(object, name, { value, configurable: true, writable: true, enumerable: own?.enumerable });
    this.#undo.unshift(() => (own ? Object.defineProperty(object, name, own) : Reflect.deleteProperty(object, name)));
  }

  /** Makes the patches of Node's own modules visible to named imports. */
  publish(): void {
    syncBuiltinESMExports();
  }

  restore(): void {
    for (const undo of this.#undo.splice(0)) undo();
    this.publish();
  }
}
