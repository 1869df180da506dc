// What the command, the page and `doctor` say about a disk's contents.

import type { DiskItem, MachineDisks } from '@idunn/schemas';
import type { DeepReadonly } from '@idunn/schemas/answer';
import { bytes as sizeText } from './sizes.ts';

export type MeasuredDisk = DeepReadonly<MachineDisks['disks'][number]>;
type Item = DeepReadonly<DiskItem>;
export type DiskKind = Item['kind'] | 'rest';

interface KindText {
  readonly title: string;
  /** What it is, and how to make it smaller. Commands stand in backticks. */
  readonly advice: string;
  /** Whether a person may delete all of it, so that it helps to know what that would free. */
  readonly isDeletable?: true;
}

/** In the order in which they are shown. */
export const DISK_KINDS: Readonly<Record<DiskKind, KindText>> = {
  data: {
    title: 'Data',
    advice: 'Databases, volumes and uploads. Remove previews that you no longer need, or enlarge the disk.',
  },
  snapshot: {
    title: 'Snapshot',
    advice: 'The copy of a Compose project’s data that backups and undos are made from. Do not delete it.',
  },
  replaced: {
    title: 'Replaced data',
    advice:
      'What a restore has set aside or copied. After a whole restore, Idunn deletes it once a backup holds it. ' +
      'If it stays after the restore has ended, and you do not need it, delete it.',
    isDeletable: true,
  },
  rehearsals: {
    title: 'Rehearsal copies',
    advice: 'Kept so that the next rehearsal copies less.',
    isDeletable: true,
  },
  backups: {
    title: 'Backups',
    advice:
      'To keep fewer, lower `state.backup_keep` with `idunn edit APP`. Those taken by hand stay until you delete ' +
      'them: `idunn backup APP --list`. Backups share files, so deleting one may free less than its size.',
    isDeletable: true,
  },
  releases: {
    title: 'Releases',
    advice:
      'Versions to roll back to, and their sources. To keep fewer, lower `retention.releases` with `idunn edit APP`.',
  },
  caches: {
    title: 'Build caches',
    advice: 'They make the next build faster.',
    isDeletable: true,
  },
  tools: { title: 'Tools', advice: 'The languages and programs that Idunn has installed.' },
  logs: {
    title: 'Logs',
    advice: 'Idunn rotates them. To keep less, lower `limits.log_files` with `idunn edit APP`.',
  },
  other: { title: 'Other files', advice: 'Idunn’s records, and the copies that it is working on now.' },
  images: {
    title: 'Docker images',
    advice: 'Idunn deletes its own with their releases. `docker image prune` on that machine deletes untagged ones.',
  },
  'build-cache': {
    title: 'Docker build cache',
    advice: 'It makes the next build faster. Builds outside Idunn use it too.',
    isDeletable: true,
  },
  rest: {
    title: 'Everything else',
    advice: 'The system, other programs, what containers write outside volumes, and the kept data of removed apps.',
  },
};

/** The sum of some items. */
export interface DiskShare extends Pick<Item, 'bytes' | 'isPartial'> {
  /** What deleting them would free. `null` if that is unknown, or if they are not for a person to delete. */
  readonly freeableBytes: number | null;
}

/** The items of a disk. Those of an older agent are its coarser contents. */
export const diskItems = ({ items, contents }: MeasuredDisk): readonly Item[] =>
  items ??
  contents.map(({ kind, ...content }) => ({
    ...content,
    kind: kind === 'builds' ? 'releases' : kind,
    ownBytes: null,
    isPrunable: false,
  }));

export function diskShare(items: readonly Item[]): DiskShare {
  const isKnown = items.every(({ kind, ownBytes }) => DISK_KINDS[kind].isDeletable && ownBytes !== null);
  return {
    bytes: items.reduce((sum, { bytes }) => sum + bytes, 0),
    isPartial: items.some(({ isPartial }) => isPartial),
    freeableBytes: isKnown ? ownBytesOf(items) : null,
  };
}

const ownBytesOf = (items: readonly Item[]): number => items.reduce((sum, { ownBytes }) => sum + (ownBytes ?? 0), 0);

/** What `idunn prune` would free on these disks. */
export const prunableBytes = (disks: readonly MeasuredDisk[]): number =>
  ownBytesOf(disks.flatMap(diskItems).filter(({ isPrunable }) => isPrunable));

export interface KindShare extends DiskShare, Pick<KindText, 'title' | 'advice'> {
  readonly kind: DiskKind;
  readonly items: readonly Item[];
}

/**
 * The disk's usage by kind, without empty kinds. `rest` is omitted if the measured sizes exceed the used space, which
 * happens when files share blocks. `pruner` is what the advice calls the command or the button that prunes.
 */
export function sharesByKind(disk: MeasuredDisk, pruner = '`idunn prune`'): KindShare[] {
  const all = diskItems(disk);
  const restBytes = disk.totalBytes - disk.freeBytes - diskShare(all).bytes;
  const shares = (Object.keys(DISK_KINDS) as DiskKind[]).map((kind): KindShare => {
    const { title, advice } = DISK_KINDS[kind];
    const items = all.filter((item) => item.kind === kind);
    if (kind !== 'rest') return { kind, title, items, advice: adviceFor(advice, items, pruner), ...diskShare(items) };
    const finding = `${advice} To find it, run \`du -xhd2 ${disk.mount} | sort -h\` on that machine.`;
    return { kind, title, items, advice: finding, bytes: restBytes, isPartial: false, freeableBytes: null };
  });
  return shares.filter(({ bytes, isPartial }) => bytes > 0 || isPartial);
}

function adviceFor(general: string, items: readonly Item[], pruner: string): string {
  const { kind, isPrunable, limitBytes } = items[0] ?? {};
  const paths = items.flatMap((item) => item.paths ?? []).map((path) => `\`${path}\``);
  const sentences = [
    general,
    limitBytes !== undefined && `Idunn keeps it to ${sizeText(limitBytes)}.`,
    isPrunable && `${pruner} deletes this.`,
    kind === 'build-cache' && !isPrunable && '`docker builder prune` on that machine deletes it.',
    paths.length > 0 && `It lies in ${paths.join(', ')}.`,
  ];
  return sentences.filter(Boolean).join(' ');
}

export const SHARED_BLOCKS =
  'This file system can share blocks between files. Such blocks count for each file, so deleting may free less.';

export function shareText({ bytes, isPartial }: Pick<DiskShare, 'bytes' | 'isPartial'>): string {
  if (bytes === 0) return isPartial ? 'not measured' : '–';
  return `${isPartial ? 'at least ' : ''}${sizeText(bytes)}`;
}
