/** The path of a VM in the API. @param action such as `/move` */
export function vmPath(id: string, vrf: string | undefined, action = ''): string {
  return `/api/v1/vms/${encodeURIComponent(id)}${action}${vrf === undefined ? '' : `?vrf=${encodeURIComponent(vrf)}`}`;
}
