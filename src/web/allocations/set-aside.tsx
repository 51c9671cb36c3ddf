import { useContext } from 'preact/hooks';
import { describeSetAside, type SetAside } from '../../base/set-aside.ts';
import { Check } from '../parts.tsx';
import { StoreContext } from '../store.ts';

/** Says why an address was refused, and offers to record it to a user who may do so. */
export function SetAsideOffer(props: {
  readonly setAside: SetAside;
  readonly isChecked: boolean;
  readonly onChange: (isChecked: boolean) => void;
}) {
  const { setAside, isChecked, onChange } = props;
  const store = useContext(StoreContext);
  const mayRecord = !setAside.fields.includes('in_reservation') || store?.can('operate') === true;
  return (
    <>
      <p class="caution" role="alert">
        {describeSetAside(setAside)}
        {!mayRecord && '. Ask an operator to record it, or choose another address'}
      </p>
      {mayRecord && (
        <Check
          label="Record it anyway"
          hint="After its release, ippool still gives the address to no new VM."
          isChecked={isChecked}
          onChange={onChange}
        />
      )}
    </>
  );
}
