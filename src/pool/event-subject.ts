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
  /** The id of a network or container that is linked, or in which `address` is declined. */
  readonly block?: string;
  readonly address?: string;
  /** The id of a drift. */
  readonly drift?: string;
  /** The key of an observed resource. */
  readonly observation?: string;
  /** The id of a proposal. */
  readonly proposal?: string;
  /** Of a webhook. */
  readonly url?: string;
}

/** What an event is about: an address, a range, a network, or a token; "" when it is about none of them. */
export function resourceOf(subject: Subject): string {
  const { ip, end_ip } = subject;
  if (ip !== undefined) return end_ip === undefined || end_ip === '' ? ip : `${ip}-${end_ip}`;
  const { range, cidr, network, block, address, drift, observation } = subject;
  const ofDrift = block === undefined ? (subject.proposal ?? drift ?? observation) : (address ?? block);
  const { account, recommendation, plan, source, name, provider, url } = subject;
  if (subject.type === 'drift_rule_set' || subject.type === 'policy_set') return name ?? ''; // its account is a condition
  const other = account ?? recommendation ?? plan ?? source ?? name ?? provider ?? hostOf(url);
  return range ?? cidr ?? network ?? ofDrift ?? other;
}

/** The path of a webhook is often a secret, by which its receiver knows the sender. */
function hostOf(url = ''): string {
  return /^[^?]*?:\/\/[^/?]+/.exec(url)?.[0] ?? '';
}
