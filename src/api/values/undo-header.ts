/** The response header with the commands that bring back what a request has taken away unasked, as a JSON array. */
export const UNDO_HEADER = 'x-undo';
