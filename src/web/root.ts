/** The URL of a path of the service, such as `/api/v1/networks`. A reverse proxy may have put the service below a path of its own. */
export function consoleUrlOf(path: string): string {
  return `${location.origin}${location.pathname.replace(/\/[^/]*$/, '')}${path}`;
}
