import { Attachments } from './attachments.ts';
import { VmChanges } from './changes.ts';
import { Devices } from './devices.ts';
import { VmDirectory } from './directory.ts';
import { VmEdits } from './edits.ts';
import { Replacer } from './replacer.ts';
import { VmRestores } from './restores.ts';
import type { VmOptions } from './options.ts';

export interface VmUseCases {
  readonly vmDirectory: VmDirectory;
  readonly vmChanges: VmChanges;
  readonly vmEdits: VmEdits;
  readonly devices: Devices;
  readonly vmRestores: VmRestores;
  readonly attachments: Attachments;
}

export function vmUseCases(options: VmOptions): VmUseCases {
  const replacer = new Replacer(options);
  const vmChanges = new VmChanges(options, replacer);
  return {
    vmDirectory: new VmDirectory(options),
    vmChanges,
    vmEdits: new VmEdits(options, replacer),
    devices: new Devices(options),
    vmRestores: new VmRestores(options),
    attachments: new Attachments(options, vmChanges),
  };
}
