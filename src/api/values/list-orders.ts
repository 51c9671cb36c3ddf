/** The fields that the addresses of a network can be sorted by. */
export const ADDRESS_SORT_FIELDS = ['ip', 'state', 'vm', 'hostname', 'mac', 'host', 'age', 'name'] as const;

/** The fields that VMs can be sorted by. */
export const VM_SORT_FIELDS = ['name', 'host'] as const;

/** The fields that allocations can be sorted by, instead of by address. */
export const ALLOCATION_SORT_FIELDS = ['name', 'mac', 'host', 'age', 'expires_at'] as const;

/** The states that an address can have. */
export const ADDRESS_STATES = ['free', 'allocated', 'cooling', 'reserved', 'excluded'] as const;

/** A field, with a `-` before it for descending order. */
type Order<Field extends string> = Field | `-${Field}`;

/** Each field in ascending and in descending order. */
export function ordersOf<Field extends string>(fields: readonly Field[]): Order<Field>[] {
  return [...fields, ...fields.map((field) => `-${field}` as const)];
}
