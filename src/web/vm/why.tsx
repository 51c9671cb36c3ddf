import {
  applicableLinksOf,
  IN_ORDER,
  isGuestRunning,
  mainFindingOf,
  nextStepOf,
  plainRowOf,
  refusalTitleOf,
  verdictOf,
} from '../../api/wording/chain-words.ts';
import type { Chain } from '../../api/schemas/why.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { useLoaded, type Loaded } from '../live.ts';
import { Panel } from '../overview/panels.tsx';
import type { PageProps } from '../page.ts';
import { counted, ErrorMessage, LocalTime } from '../parts.tsx';

/** The polling interval, in milliseconds. The panel polls because the reports of agents are not in the stream of changes. */
const POLL_MS = 5000;

interface WhyProps extends Pick<PageProps, 'client' | 'live'> {
  readonly id: string;
  readonly vrf: string | undefined;
}

/** Loads the diagnosis of a VM, and keeps it current. */
export function useChain({ client, live, id, vrf }: WhyProps): Loaded<Chain> {
  return useLoaded(
    live,
    () => client.vms.why(id, { vrf }),
    [id, vrf],
    ({ type }) => /^(?:ip_|network|host_)/.test(type),
    () => POLL_MS,
  );
}

/**
 * Whether the diagnosis of a VM without an address has more to say than that, such as a refused start or a guest that still runs. A missing
 * address alone is no fault, so its link has no code.
 */
export function hasFindings({ value: chain, error }: Loaded<Chain>): boolean {
  return chain ? chain.links.some(({ code }) => code !== undefined) : error !== undefined;
}

/** Shows the chain of checks from a VM's allocation to its DHCP lease. Only the checks that have found a problem are expanded. */
export function Why({ value: chain, error }: Loaded<Chain>) {
  return (
    <Panel title="Diagnosis" look="why">
      <ErrorMessage error={error} />
      {chain && <Links chain={chain} />}
    </Panel>
  );
}

function Links({ chain }: { readonly chain: Chain }) {
  const { broken, links, refused_start: refused } = chain;
  const main = mainFindingOf(chain); // the verdict has its text
  const rest = applicableLinksOf(chain).filter((link) => link !== main);
  const problems = rest.filter(({ status, code }) => status === 'broken' || code !== undefined);
  const others = rest.filter((link) => !problems.includes(link));

  return (
    <>
      <p class="why-verdict" data-status={broken === null ? undefined : 'broken'} aria-live="polite">
        {verdictOf(chain)}
      </p>
      {main?.remedy && <p class="why-remedy">{main.remedy}</p>}
      {problems.length > 0 && <Rows links={problems} />}
      {others.length > 0 && (
        <details>
          <summary>{counted(others.length, main ? 'other check' : 'check')}</summary>
          <Rows links={others} />
          {broken === null && isGuestRunning(chain) && (
            <p class="hint">
              {IN_ORDER}. {nextStepOf(shellWord(chain.vm_id))}
            </p>
          )}
        </details>
      )}
      {refused && !links.some(({ remedy }) => remedy === refused.text) && (
        <p class="why-refusal">
          {refusalTitleOf(refused)}, <LocalTime at={refused.at} hasDay />
          {refused.host !== null && ` on ${refused.host}`}: {refused.text}
        </p>
      )}
    </>
  );
}

function Rows({ links }: Pick<Chain, 'links'>) {
  return (
    <ol>
      {links.map((link, index) => {
        const { status, title, text, remedy } = plainRowOf(link);
        return (
          <li key={index} data-status={link.status}>
            <small class="tag">{status}</small>
            <b>{title}</b>
            <div>
              {text}
              {remedy !== null && <p class="why-remedy">{remedy}</p>}
            </div>
          </li>
        );
      })}
    </ol>
  );
}
