/**
 * The placeholder that a join secret sees instead of the ID of another host's VM. It is not a valid VM ID. It is a readable phrase because
 * earlier releases of setup print it, and would try to claim an address that showed no owner.
 */
export const HIDDEN_VM = 'a VM of another host';
