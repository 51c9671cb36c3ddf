/*
 * The import page runs the same importer as `ippool import`, in the browser. Once a file is chosen, `review.tsx` holds the user's
 * `ImportChoices`, and after each change asks `preview.ts` to read the file and send a dry run. The resulting `ImportPreview` supplies the
 * column mapping (`columns.tsx`), the expected result (`outcome.tsx`), and the function that runs the real import.
 */

import { useState } from 'preact/hooks';
import { useLoaded } from '../live.ts';
import { Icon } from '../navigation/icon.tsx';
import type { PageProps } from '../page.ts';
import { Pending } from '../parts.tsx';

/** Loads the importer on demand, because it and its parsers are as large as the rest of the console. */
const loadReview = () => import('./review.tsx');

/** Imports a file, after showing how it is understood and what will happen. */
export function ImportPage({ client }: PageProps) {
  const [chosen, setChosen] = useState<{ readonly file: File; readonly round: number }>();
  const choose = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) => {
    const file = currentTarget.files?.[0];
    if (file) setChosen({ file, round: (chosen?.round ?? 0) + 1 });
    currentTarget.value = ''; // so that the same file can be chosen again after a correction
  };
  return (
    <div class="import">
      <div class="tools">
        <h1>Import</h1>
      </div>
      <label class={chosen ? 'drop chosen' : 'drop'}>
        <input type="file" onChange={choose} />
        <Icon name="upload" />
        <strong class="text">{chosen ? chosen.file.name : 'Choose a file, or drop it here'}</strong>
        <span class="hint">
          {chosen
            ? 'Choose another file'
            : 'A spreadsheet (.xlsx or CSV), an export of NetBox, phpIPAM, or ippool, or the configuration of a DHCP server. Nothing changes until you confirm.'}
        </span>
      </label>
      {chosen ? <LazyReview key={chosen.round} client={client} file={chosen.file} /> : <Example />}
    </div>
  );
}

function LazyReview(props: Pick<PageProps, 'client'> & { readonly file: File }) {
  const { value, error } = useLoaded(undefined, loadReview, []);
  return value ? <value.Review {...props} /> : <Pending error={error} />;
}

function Example() {
  return (
    <section>
      <h2>A table needs only a column of addresses</h2>
      <p class="hint">The usual headings are recognized. With a netmask, networks that are missing are added too.</p>
      <code class="block lines">
        {'IP address,Netmask,Gateway,VM,MAC\n10.1.0.10,255.255.255.0,10.1.0.1,web1,52:54:00:12:34:56'}
      </code>
    </section>
  );
}
