/**
 * The placeholder that a join secret sees instead of the ID of another host's VM. It is not a valid VM ID. The owner cannot simply be
 * omitted, because setup would then try to claim the address.
 */
export const HIDDEN_VM = 'a VM of another host';
