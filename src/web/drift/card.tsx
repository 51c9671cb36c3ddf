import { shownTagsOf } from '../../api/wording/drift-words.ts';
import type { ComponentChildren } from 'preact';
import type { Drift } from '../../client/client.ts';
import { fullTitleOf } from '../../api/wording/network-title.ts';
import { formatLabels, LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { siteUses } from '../session.ts';
import { useSession } from '../store.ts';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';

const FACTS = ['Addresses', 'Name', 'VM', 'MAC', 'Account', 'Region', 'Tags'] as const;
type Fact = (typeof FACTS)[number];

/** One side of a drift. */
interface Side {
  readonly title: string;
  /** The link to this side's network or resource. It is absent if the object does not exist on this side. */
  readonly href?: string;
  readonly facts: Readonly<Partial<Record<Fact, string | null | undefined>>>;
}

/**
 * The rows that are highlighted for each kind of drift. Other rows may differ by design; for example, ippool allows fewer characters in
 * names.
 */
const ABOUT: Readonly<Partial<Record<Drift['kind'], readonly Fact[]>>> = {
  overlap: ['Addresses'],
  cidr_mismatch: ['Addresses'],
  mac_mismatch: ['MAC'],
  moved: ['Account', 'Region'],
  name_mismatch: ['Name'],
  tag_mismatch: ['Tags'],
};

function plannedSide({ desired, observed, subject }: Drift): Side {
  const title = 'In ippool';
  if (!desired) return { title, facts: { Addresses: 'nothing' } };

  const { network_id, cidr, name, account, region, labels, allocation } = desired;
  const href = linkTo('networks', network_id);
  if (allocation) {
    const { ip, hostname, vm_id, mac } = allocation;
    return {
      title,
      href,
      facts: { Addresses: ip, Name: hostname, VM: vm_id, MAC: mac, Account: account, Region: region },
    };
  }

  if (observed?.kind === 'address' || !subject.includes('/')) {
    return {
      title,
      href,
      facts: { Addresses: `not allocated in ${fullTitleOf({ cidr, name })}`, Account: account, Region: region },
    };
  }

  return {
    title,
    href,
    facts: { Addresses: cidr, Name: name, Account: account, Region: region, Tags: formatLabels(labels) },
  };
}

function observedSide(observed: Drift['observed']): Side {
  if (!observed) return { title: 'Observed', facts: { Addresses: 'nothing' } };
  const { provider, id, addresses, name, vm_id, mac, account, region, stale } = observed;
  return {
    title: `${stale ? 'Gone from' : 'Observed by'} provider ${provider}`,
    href: linkTo('discovery', 'resources', { provider, account, text: id }),
    facts: {
      Addresses: addresses.join(', '),
      Name: name,
      VM: vm_id,
      MAC: mac,
      Account: account,
      Region: region,
      Tags: formatLabels(shownTagsOf(observed)),
    },
  };
}

/** A table that compares ippool's plan with the observed resource, or two observed resources that overlap. */
function Sides({ drift }: { readonly drift: Drift }) {
  const { kind, observed, overlaps } = drift;
  const session = useSession();
  const sides = overlaps
    ? [observedSide(observed), observedSide(overlaps)]
    : [plannedSide(drift), observedSide(observed)];

  return (
    <table class="sides">
      <thead>
        <tr>
          <td />
          {sides.map(({ title, href }) => (
            <th scope="col">{href === undefined ? title : <a href={href}>{title}</a>}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {FACTS.map((fact) => {
          const values = sides.map(({ facts }) => facts[fact] ?? '');
          if (values.every((value) => value === '')) return null;
          if (!siteUses(session, fact.toLowerCase()) && kind !== 'moved') return null;

          const isAtIssue = ABOUT[kind]?.includes(fact) && (kind === 'overlap' || values[0] !== values[1]);
          return (
            <tr key={fact}>
              <th scope="row">{fact}</th>
              {values.map((value) => (
                <td>{isAtIssue ? <mark>{value || 'none'}</mark> : value}</td>
              ))}
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

/**
 * Shows one drift: the problem, and a comparison of its two sides.
 *
 * @param props.children the buttons that act on the drift
 */
export function Card({ drift, children }: { readonly drift: Drift; readonly children: ComponentChildren }) {
  const { severity, kind, subject, vrf, problem, remedy, proposal, ignored } = drift;
  return (
    <article class={`drift ${severity}`}>
      <div>
        <h2>
          <span class="address">{subject}</span> <small class="tag">{severity}</small>{' '}
          <small>
            {fieldLabelOf(kind)}
            {vrf !== 'default' && ` in VRF ${vrf}`}
          </small>
        </h2>
        <p>{problem}</p>
        {remedy !== undefined && !ignored && <p>{remedy}.</p>}
        {proposal !== null && (
          <p>
            The proposal <a href={linkTo('proposals', proposal)}>{proposal}</a> is open for it.
          </p>
        )}
        {ignored && (
          <p class="hint">
            Ignored by {ignored.by} until <LocalTime at={ignored.until} hasDay />: {ignored.reason}
          </p>
        )}
        <div class="remedies">{children}</div>
      </div>
      <Sides drift={drift} />
    </article>
  );
}
