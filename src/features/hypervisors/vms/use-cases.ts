import { Attachments } from './attachments.ts';
import { VmChanges } from './changes.ts';
import { Devices } from './devices.ts';
import { VmDirectory } from './directory.ts';
import { VmMoves } from './moves.ts';
import { VmNaming } from './naming.ts';
import { Readdressing } from './readdressing.ts';
import { Replacer } from './replacer.ts';
import { VmRestores } from './restores.ts';
import type { VmOptions } from './options.ts';

export interface VmUseCases {
  readonly vmDirectory: VmDirectory;
  readonly vmChanges: VmChanges;
  readonly readdressing: Readdressing;
  readonly devices: Devices;
  readonly vmMoves: VmMoves;
  readonly vmNaming: VmNaming;
  readonly vmRestores: VmRestores;
  readonly attachments: Attachments;
}

export function vmUseCases(options: VmOptions): VmUseCases {
  const replacer = new Replacer(options);
  const vmChanges = new VmChanges(options, replacer);
  return {
    vmDirectory: new VmDirectory(options),
    vmChanges,
    readdressing: new Readdressing(options, replacer),
    devices: new Devices(options),
    vmMoves: new VmMoves(options),
    vmNaming: new VmNaming(options),
    vmRestores: new VmRestores(options),
    attachments: new Attachments(options, vmChanges),
  };
}
