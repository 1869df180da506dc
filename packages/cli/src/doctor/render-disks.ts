import type { DeepReadonly, FleetDisks } from '@idunn/client';
import {
  bytes,
  type DiskShare,
  diskShare,
  type KindShare,
  type MeasuredDisk,
  prunableBytes,
  SHARED_BLOCKS,
  sharesByKind,
  shareText,
} from '../render/format.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

export type MeasuredMachine = DeepReadonly<FleetDisks['machines'][number]>;

/** Of each kind, only the largest services get a row. */
const SERVICES_SHOWN = 10;

/** `local` is the name of the daemon's machine, for which `idunn prune` needs no option. */
export function renderDisks({ machines }: DeepReadonly<FleetDisks>, local: string, style: Style): string[] {
  const sections = machines.flatMap(({ name, problem, disks }) => {
    if (problem !== null) return [[style.bad(`${name} could not be measured. ${problem}`)]];
    const command = name === local ? 'idunn prune' : `idunn prune --machine ${name}`;
    const place = name === local && machines.length === 1 ? '' : `${name}: `;
    return disks.map((disk) => diskLines(disk, { place, command }, style));
  });
  return sections.flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]));
}

function diskLines(
  disk: MeasuredDisk,
  { place, command }: { readonly place: string; readonly command: string },
  style: Style,
): string[] {
  const { mount, totalBytes, freeBytes, mayShareBlocks } = disk;
  const shares = sharesByKind(disk, command);
  const prunable = prunableBytes([disk]);
  const advice = shares.map((share) => `${style.bold(`${share.title}:`)} ${share.advice.replaceAll('`', '')}`);
  return [
    style.bold(`${place}${bytes(freeBytes)} of ${bytes(totalBytes)} free on ${mount}`),
    '',
    ...table([['', 'uses', 'deleting it frees'].map((cell) => style.dim(cell)), ...shares.flatMap(rowsOf)]).map((row) =>
      row.trimEnd(),
    ),
    '',
    ...advice,
    ...(mayShareBlocks ? [SHARED_BLOCKS] : []),
    ...(prunable > 0 ? ['', style.good(`${command} frees about ${bytes(prunable)}, and deletes no data.`)] : []),
  ];
}

const rowOf = (label: string, share: DiskShare): string[] => [
  label,
  shareText(share),
  share.freeableBytes === null ? '' : bytes(share.freeableBytes),
];

function rowsOf(share: KindShare): string[][] {
  const { title, items } = share;
  if (items.every(({ target }) => target === null)) return [rowOf(title, share)];
  const sorted = items.toSorted((one, other) => other.bytes - one.bytes);
  const others = sorted.slice(SERVICES_SHOWN);
  return [
    rowOf(title, share),
    ...sorted.slice(0, SERVICES_SHOWN).map((item) => rowOf(`  ${item.target ?? '(shared)'}`, diskShare([item]))),
    ...(others.length > 0 ? [rowOf(`  (${others.length} more)`, diskShare(others))] : []),
  ];
}
