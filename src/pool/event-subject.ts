/** The fields of an event that say what it is about. */
interface Subject {
  readonly type: string;
  readonly ip?: string;
  readonly end_ip?: string;
  readonly range?: string;
  readonly cidr?: string;
  readonly network?: string;
  /** Of a token, a tenant, or a node. */
  readonly name?: string;
  /** The key of an account. */
  readonly account?: string;
  /** The id of one that is dismissed. */
  readonly recommendation?: string;
  /** The id of a plan. */
  readonly plan?: string;
  /** The id of a network that is renumbered. */
  readonly source?: string;
  /** The name of a provider. */
  readonly provider?: string;
  /** Of a webhook. */
  readonly url?: string;
}

/** What an event is about: an address, a range, a network, or a token; "" when it is about none of them. */
export function resourceOf({
  ip,
  end_ip,
  range,
  cidr,
  network,
  account,
  recommendation,
  plan,
  source,
  name,
  provider,
  url,
}: Subject): string {
  if (ip !== undefined) return end_ip === undefined || end_ip === '' ? ip : `${ip}-${end_ip}`;
  return range ?? cidr ?? network ?? account ?? recommendation ?? plan ?? source ?? name ?? provider ?? hostOf(url);
}

/** The path of a webhook is often a secret, by which its receiver knows the sender. */
function hostOf(url = ''): string {
  return /^[^?]*?:\/\/[^/?]+/.exec(url)?.[0] ?? '';
}
