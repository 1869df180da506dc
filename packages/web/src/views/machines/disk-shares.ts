import type { MachineDisks } from '@idunn/client';

export type MeasuredDisk = MachineDisks['disks'][number];
type Content = MeasuredDisk['contents'][number];
export type DiskShare = Pick<Content, 'bytes' | 'isPartial'>;

/** The kinds that an app can own. */
export const APP_KINDS = ['data', 'backups', 'builds', 'logs'] as const;

export function shareOf(contents: readonly Content[], kind?: Content['kind']): DiskShare {
  const matching = contents.filter((content) => kind === undefined || content.kind === kind);
  return {
    bytes: matching.reduce((sum, { bytes }) => sum + bytes, 0),
    isPartial: matching.some(({ isPartial }) => isPartial),
  };
}

/**
 * The disk's usage by kind of data, without empty kinds. `rest` is omitted if the measured sizes exceed the used space,
 * which happens when files share blocks.
 */
export function sharesByKind({ contents, totalBytes, freeBytes }: MeasuredDisk) {
  const measured = ([...APP_KINDS, 'images', 'build-cache'] as const).map((kind) => ({
    kind,
    ...shareOf(contents, kind),
  }));
  const rest = { kind: 'rest' as const, bytes: totalBytes - freeBytes - shareOf(contents).bytes, isPartial: false };
  return [...measured, rest].filter(({ bytes, isPartial }) => bytes > 0 || isPartial);
}

/** The disk's usage by app, including its parts and previews, largest first. An `app` of `null` is Idunn itself. */
export function sharesByApp({ contents }: MeasuredDisk, appOf: (target: string) => string) {
  const owned = contents.filter(({ kind }) => APP_KINDS.some((one) => one === kind));
  return [...Map.groupBy(owned, ({ target }) => target && appOf(target))]
    .map(([app, appContents]) => ({ app, contents: appContents, total: shareOf(appContents) }))
    .sort((one, other) => other.total.bytes - one.total.bytes);
}
