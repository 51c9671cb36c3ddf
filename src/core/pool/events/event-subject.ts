/** The fields that identify the subject of an event. */
interface Subject {
  readonly type: string;
  readonly ip?: string;
  readonly end_ip?: string;
  readonly range?: string;
  readonly cidr?: string;
  readonly network?: string;
  /** The name of a token, a tenant, or a node. */
  readonly name?: string;
  /** The key of an account. */
  readonly account?: string;
  /** The ID of a dismissed recommendation. */
  readonly recommendation?: string;
  /** The id of a plan. */
  readonly plan?: string;
  /** The id of a network that is renumbered. */
  readonly source?: string;
  /** The name of a provider. */
  readonly provider?: string;
  /** The ID of a network or container that is being linked, or in which `address` is declined. */
  readonly block?: string;
  readonly address?: string;
  /** The id of a drift. */
  readonly drift?: string;
  /** The key of an observed resource. */
  readonly observation?: string;
  /** The id of a proposal. */
  readonly proposal?: string;
  /** The URL of a webhook. */
  readonly url?: string;
}

/** Returns the subject of an event as text, such as an address, range, network, or token name, or "" if it has none. */
export function resourceOf(subject: Subject): string {
  const { ip, end_ip } = subject;
  if (ip !== undefined) return end_ip === undefined || end_ip === '' ? ip : `${ip}-${end_ip}`;
  const { range, cidr, network, block, address, drift, observation } = subject;
  const ofDrift = block === undefined ? (subject.proposal ?? drift ?? observation) : (address ?? block);
  const { account, recommendation, plan, source, name, provider, url } = subject;
  if (subject.type === 'drift_rule_set' || subject.type === 'policy_set') return name ?? ''; // `account` is only a condition here
  const other = account ?? recommendation ?? plan ?? source ?? name ?? provider ?? hostOf(url);
  return range ?? cidr ?? network ?? ofDrift ?? other;
}

/** Returns only the scheme and host of a webhook's URL, because the path is often a secret that authenticates the sender. */
function hostOf(url = ''): string {
  return /^[^?]*?:\/\/[^/?]+/.exec(url)?.[0] ?? '';
}
