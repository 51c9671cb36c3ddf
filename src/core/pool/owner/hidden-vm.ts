/**
 * The placeholder that a join secret sees instead of the ID of another host's VM. It is not a valid VM ID. It is a readable phrase because
 * the setup of 1.2.0 may print it. The owner cannot simply be omitted, because that setup would then try to claim the address.
 */
export const HIDDEN_VM = 'a VM of another host';
