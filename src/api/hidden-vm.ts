/**
 * What a join secret sees in place of the ID of another host's VM. No VM can have this ID. It is a phrase, because earlier setups
 * print it, and would try to claim an address without an owner.
 */
export const HIDDEN_VM = 'a VM of another host';
