// An address is *set aside* if it lies outside the ranges of its network, or in a user's reservation for nobody in particular. ippool never
// chooses such an address, and records it only for a request that says so.

export type SetAsideField = 'outside_ranges' | 'in_reservation';

/** The member `set_aside` of a refusal. It is present only if the fields would lift that refusal. */
export interface SetAside {
  readonly ip: string;
  /** The fields that the request must set to true. */
  readonly fields: readonly SetAsideField[];
  /** The reason of the reservation at `ip`; absent if the address is refused because it lies outside the ranges. */
  readonly reason?: string;
}

/** @param refusal the details of an error, or a refused row of an import */
export function setAsideOf(refusal: { readonly set_aside?: unknown }): SetAside | undefined {
  return refusal.set_aside as SetAside | undefined;
}

/** Says why the address was refused. Each interface adds its own remedy. */
export function describeSetAside({ ip, reason }: SetAside): string {
  return `${ip} is ${reason === undefined ? 'outside the ranges of its network' : describeReserved(reason)}`;
}

/** Returns the words that follow "is" for a reserved address. The reason may be empty. */
export function describeReserved(reason: string): string {
  return reason === '' ? 'reserved' : `reserved: ${reason}`;
}

/** Writes the fields as in a request's JSON. */
export function describeFields({ fields }: SetAside): string {
  return fields.map((field) => `"${field}": true`).join(' and ');
}

/** Returns the fields to add to the refused request. */
export function termsOf({ fields }: Pick<SetAside, 'fields'>): Partial<Record<SetAsideField, true>> {
  return Object.fromEntries(fields.map((field) => [field, true]));
}
