/** Returns the body of a request by config/cni/ippool, whose folder is empty. */
export function cniBody(config: object): string {
  return `files=all\n--\n${JSON.stringify(config)}`;
}

/** Returns the CNI result or error of a response, which follows the orders for the plugin's folder. */
export function cniResultOf(text: string) {
  return JSON.parse(text.slice(text.lastIndexOf('\n') + 1));
}
