import { useRef, useState } from 'preact/hooks';
import type { Client, Network } from '../../client/client.ts';
import { formatDuration, parseDuration } from '../../base/duration.ts';
import { parseCidr, sizeOf } from '../../base/net/cidr.ts';
import { defaultStickySeconds, STICKY_SECONDS } from '../../base/sticky.ts';
import { isMarkLabel } from '../../core/own-labels.ts';
import { GrowthSteps } from '../network/growth.tsx';
import { useSubnet } from '../networks/subnet-fields.tsx';
import { Check } from '../parts.tsx';
import { GatewayField } from './gateway-field.tsx';
import { changesBetweenLabels, labelsIn } from './label-change.tsx';
import {
  MAIN,
  NETWORK_FORM_SETTINGS,
  OF_CONTAINERS,
  ONLY_WHEN_NEW,
  POOL_SETTINGS,
  SECTIONS,
} from './network-settings.ts';
import { PoolFields } from './pool-fields.tsx';
import { creationBodyOf, type FormSetting, type Texts, textsOf, updateBodyOf } from './setting.ts';
import { Folded, SettingField } from './setting-field.tsx';

const STICKY = formatDuration(STICKY_SECONDS);
/** The settings that also appear among the subnet's fields, and are hidden elsewhere while those are shown. */
const OF_SUBNETS: readonly string[] = ['account', 'region'];

/**
 * Provides the form fields for all settings of a network. The request for an edit includes only the fields that the user has edited, and
 * those that these require, so that concurrent changes to other fields are kept.
 *
 * @param network the network to edit; absent for a new network
 * @param suggested the texts with which the fields of a new network begin
 * @returns the request body, and the fields to render
 */
export function useNetworkFields(client: Client, network?: Network, suggested: Texts = {}) {
  const [typed, setTyped] = useState(suggested);
  const [typedPools, setPools] = useState<readonly Texts[]>();
  const [isContainer, setContainer] = useState(network?.kind === 'container');
  const set = (more: Texts) => setTyped((before) => ({ ...before, ...more }));
  const untouched = network ? currentTexts(network) : defaultsFor(typed);
  const texts = { ...untouched, ...typed };
  // The network may change while the form is open, so remember the labels that the user began to edit.
  const shownLabels = useRef(untouched.labels);
  if (typed.labels === undefined) shownLabels.current = untouched.labels;
  const stickyPeriod = network?.sticky_seconds ? untouched.sticky_seconds : STICKY;
  const pools = typedPools ?? network?.pools?.map((pool) => textsOf(POOL_SETTINGS, pool)) ?? [];
  const [chosenSubnet, subnetFields] = useSubnet(client, undefined, { texts, onInput: set });
  const mayRealize = subnetFields !== undefined && !isContainer && !network?.realization;
  const subnet = mayRealize ? chosenSubnet : undefined;

  const applies = ({ name }: FormSetting) =>
    (!network || !ONLY_WHEN_NEW.includes(name)) && (!isContainer || OF_CONTAINERS.includes(name));
  const settings = NETWORK_FORM_SETTINGS.filter(applies);
  const hasGateway = !isContainer && (texts.subnet_length ?? '').trim() === '';
  const request: Readonly<Record<string, unknown>> = {
    ...(network ? editBodyOf(settings, typed, shownLabels.current) : creationBodyOf(settings, texts)),
    ...(!hasGateway && !isContainer && 'subnet_length' in typed && { gateway: 'none' }),
    ...(isContainer && !network && { kind: 'container' }),
    // The service requires `special` again whenever the CIDR changes.
    ...(typed.cidr !== undefined && texts.special === 'true' && !isContainer && { special: true }),
    ...(typedPools && !isContainer && { pools: typedPools.map((pool) => creationBodyOf(POOL_SETTINGS, pool)) }),
    ...subnet,
  };

  const isShown = (setting: FormSetting) => applies(setting) && !(subnet && OF_SUBNETS.includes(setting.name));
  const fieldOf = (setting: FormSetting) =>
    isShown(setting) && (
      <SettingField
        key={setting.name}
        setting={setting}
        text={texts[setting.name]}
        isRequired={setting === MAIN.cidr}
        onInput={(text) => set({ [setting.name]: text })}
      />
    );
  const fields = (
    <div class="network-fields">
      <div class="pairs">
        {[MAIN.cidr, MAIN.name].map(fieldOf)}
        {hasGateway && (
          <GatewayField
            cidr={parseCidr(texts.cidr?.trim() ?? '')}
            text={texts.gateway}
            onInput={(gateway) => set({ gateway })}
          />
        )}
        {[MAIN.vlan, MAIN.vrf, MAIN.description].map(fieldOf)}
      </div>
      {network && <GrowthSteps client={client} network={network} cidr={texts.cidr?.trim() ?? ''} />}
      {!isContainer && (
        <Check
          label="Sticky addresses"
          hint="A VM that is released and returns gets its old address again, if that is still free."
          isChecked={isSticky(texts, network)}
          onChange={(isOn) => set({ sticky_seconds: isOn ? stickyPeriod : '0' })}
        />
      )}
      {!network && (
        <Check
          name="kind"
          label="Container"
          hint="Holds other networks, and provides no addresses itself."
          isChecked={isContainer}
          onChange={setContainer}
        />
      )}
      {mayRealize && subnetFields}
      <div class="folds">
        {SECTIONS.filter((section) => section.settings.some(isShown)).map(({ title, summary, settings: inside }) => (
          <Folded key={title} title={title} summary={summary}>
            <div class="pairs">{inside.map(fieldOf)}</div>
          </Folded>
        ))}
        {!isContainer && (
          <Folded
            title="Pools"
            summary={pools.map(({ name }) => name).join(', ') || 'named ranges with their own rules'}
          >
            <PoolFields pools={pools} onChange={setPools} />
          </Folded>
        )}
      </div>
    </div>
  );
  return [request, fields] as const;
}

/** Like {@link updateBodyOf}, but sends only the labels that differ from those shown. Deleting the line of a mark does not remove it. */
function editBodyOf(settings: readonly FormSetting[], { labels, ...others }: Texts, shownLabels: string | undefined) {
  const body = updateBodyOf(settings, others);
  if (labels === undefined) return body;
  const changes = Object.entries(changesBetweenLabels(labelsIn(shownLabels), labelsIn(labels)));
  const label_changes = Object.fromEntries(changes.filter(([key, value]) => value !== null || !isMarkLabel(key)));
  return { ...body, label_changes };
}

/** An empty period turns the setting off in an existing network, but gives a new network the default. */
function isSticky({ sticky_seconds = '', strategy }: Texts, network: Network | undefined): boolean {
  return (parseDuration(sticky_seconds) ?? (network ? 0 : defaultStickySeconds(strategy))) > 0;
}

function currentTexts(network: Network): Texts {
  return textsOf(NETWORK_FORM_SETTINGS, { ...network, gateway: network.gateway ?? 'none' });
}

/**
 * Returns the defaults for a new network. There are none with a template, because they would override it. A network of one or two addresses
 * gets no gateway, because it has no address to spare.
 */
function defaultsFor({ cidr = '', template = '' }: Texts): Texts {
  if (template.trim() !== '') return {};
  const parsed = parseCidr(cidr.trim());
  return { gateway: parsed && sizeOf(parsed) <= 2n ? 'none' : 'first' };
}
