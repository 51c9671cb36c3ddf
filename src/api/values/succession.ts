// What clients need to know about a service that has replaced another one.

/**
 * A service that was recovered or reinstated sends its rank in this header of every response. A recovery gives the new service a higher
 * rank than the service that it replaces. Without the header, the rank is 0.
 */
export const RANK_HEADER = 'X-Service-Rank';

export const RETIRE_COMMAND = 'systemctl disable --now ippool ippool-backup.timer';
