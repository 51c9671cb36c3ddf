import * as Type from 'typebox';
import { ProviderError } from '../../../../base/provider-error.ts';
import { withShape } from '../shape.ts';
import type { Receipt } from '../writer.ts';
import type { Keystone, NeutronChange } from './keystone.ts';
import { COLLECTIONS, type Item, type NeutronCollection } from './resources.ts';

/** Maps field names to allowed values. An item matches if each of these fields has one of its values. */
export type NeutronFilter = Readonly<Record<string, readonly string[]>>;

/** The IDs of one page must fit into the filter of another request: 100 IDs take 4.8 KB, and Neutron accepts URLs of up to 8 KB. */
const PAGE_SIZE = 100;
const Body = Type.Record(Type.String(), Type.Unknown());
const Links = Type.Array(Type.Object({ rel: Type.String(), href: Type.String() }));

/** The Neutron of one region, as one token sees it. */
export class Neutron {
  readonly #keystone: Keystone;
  readonly #url: string;
  readonly #scope: string | undefined;
  readonly #signal: AbortSignal;

  private constructor(keystone: Keystone, url: string, scope: string | undefined, signal: AbortSignal) {
    this.#keystone = keystone;
    this.#url = `${url.replace(/(?:\/v2\.0)?\/*$/, '')}/v2.0`;
    this.#scope = scope;
    this.#signal = signal;
  }

  /**
   * @param scope the ID of the project whose token to use, or undefined for the credentials' own project
   * @throws ProviderError `denied` if the catalog has no such region
   */
  static async in(
    region: string,
    keystone: Keystone,
    scope: string | undefined,
    signal: AbortSignal,
  ): Promise<Neutron> {
    const { neutronUrls } = await keystone.session(signal);
    const url = neutronUrls.get(region);
    if (url !== undefined) return new Neutron(keystone, url, scope, signal);
    throw new ProviderError(
      'denied',
      `The region ${region} has no Neutron endpoint: use ${[...neutronUrls.keys()].join(' or ')}`,
    );
  }

  /**
   * Returns the page of items after a marker, and the marker of the next page, if there is one.
   *
   * @throws ProviderError `gone` if the item that the marker names has been deleted
   */
  async page<C extends NeutronCollection>(
    collection: C,
    filter: NeutronFilter,
    marker?: string,
  ): Promise<{ items: Item<C>[]; next: string | undefined }> {
    // A filter field without values must match nothing, but the query built from it would match everything.
    if (Object.values(filter).some((values) => values.length === 0)) return { items: [], next: undefined };
    const schema = COLLECTIONS[collection];
    const search = new URLSearchParams({ limit: String(PAGE_SIZE) });
    const query = { ...filter, fields: Object.keys(schema.properties), marker: marker === undefined ? [] : [marker] };
    for (const [name, values] of Object.entries(query)) for (const value of values) search.append(name, value);
    const body = withShape(Body, await this.#get(collection, `?${search.toString()}`), 'Neutron');
    const link = withShape(Links, body[`${collection}_links`] ?? [], 'Neutron').find(({ rel }) => rel === 'next');
    // Take only the marker from the link to the next page. Behind a proxy, the link often names another host or scheme.
    const next = link && new URLSearchParams(link.href.split('?')[1]).get('marker');
    return { items: withShape(Type.Array(schema), body[collection], 'Neutron'), next: next ?? undefined };
  }

  /** The items of all pages. */
  async all<C extends NeutronCollection>(collection: C, filter: NeutronFilter): Promise<Item<C>[]> {
    const all: Item<C>[] = [];
    let marker: string | undefined;
    do {
      const { items, next } = await this.page(collection, filter, marker);
      all.push(...items);
      marker = next;
    } while (marker !== undefined);
    return all;
  }

  /** Whether Neutron supports routers, and therefore floating IPs. A site with only provider networks does not. */
  async hasRouters(): Promise<boolean> {
    const Extensions = Type.Object({ extensions: Type.Array(Type.Object({ alias: Type.String() })) });
    const { extensions } = withShape(Extensions, await this.#get('extensions'), 'Neutron');
    return extensions.some(({ alias }) => alias === 'router');
  }

  /** Sends one write request. It uses the abort signal in `change` instead of this instance's signal. */
  send(path: string, change: Omit<NeutronChange, 'url' | 'scope'>): Promise<Receipt> {
    return this.#keystone.send({ ...change, url: `${this.#url}/${path}`, scope: this.#scope });
  }

  #get(operation: string, query = ''): Promise<unknown> {
    const url = `${this.#url}/${operation}${query}`;
    return this.#keystone.get({ operation, url, scope: this.#scope, signal: this.#signal });
  }
}
