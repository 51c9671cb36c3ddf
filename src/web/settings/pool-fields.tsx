import { POOL_SETTINGS } from './network-settings.ts';
import type { FormSetting, Texts } from './setting.ts';
import { Folded, SettingField } from './setting-field.tsx';

interface PoolsProps {
  readonly pools: readonly Texts[];
  readonly onChange: (pools: readonly Texts[]) => void;
}

/** Adds, changes, and removes the pools of a network. */
export function PoolFields({ pools, onChange }: PoolsProps) {
  return (
    <>
      {pools.map((pool, index) => {
        const fieldOf = (setting: FormSetting) => (
          <SettingField
            key={setting.name}
            setting={{ ...setting, name: `pools[${index}].${setting.name}` }}
            text={pool[setting.name]}
            onInput={(text) => onChange(pools.with(index, { ...pool, [setting.name]: text }))}
          />
        );
        return (
          <fieldset key={index} aria-label={`Pool ${index + 1}`}>
            <div class="pairs">{POOL_SETTINGS.slice(0, 2).map(fieldOf)}</div>
            <Folded title="More" summary="share, leases, quota">
              <div class="pairs">{POOL_SETTINGS.slice(2).map(fieldOf)}</div>
            </Folded>
            <button type="button" onClick={() => onChange(pools.toSpliced(index, 1))}>
              Remove this pool
            </button>
          </fieldset>
        );
      })}
      <p>
        <button type="button" name="pools" onClick={() => onChange([...pools, {}])}>
          Add a pool
        </button>
      </p>
    </>
  );
}
