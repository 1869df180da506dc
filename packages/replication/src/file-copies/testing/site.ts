import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { type Outcome, systemClock, systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { BlobBucket } from '@idunn/region';
import type { StoreCopier, StorePlace } from '../../copies/store-copier.ts';
import { createFileCopies } from '../file-copies.ts';

export const valueOf = <T>(outcome: Outcome<T>): T =>
  outcome.ok ? outcome.value : assert.fail(outcome.refusal.reason);

/** One machine with one store of files. */
export interface FileContext {
  readonly store: StorePlace;
  readonly directory: string;
  readonly copier: StoreCopier;
  /** The keys that it has uploaded and downloaded. */
  readonly uploads: string[];
  readonly downloads: string[];
  /** Stands in for the bucket's `upload`. */
  upload: BlobBucket['upload'];
  write(path: string, content: string | Uint8Array): void;
  /** Waits for the copier's events. */
  when(holds: () => boolean): Promise<void>;
  /** The same disk under a new daemon, which the old one told nothing. */
  again(): FileContext;
}

export function siteOf(t: TestContext, bucket: BlobBucket, more: Partial<StorePlace> = {}, top?: string): FileContext {
  const base = top ?? mkdtempSync(join(tmpdir(), 'file copies-'));
  const [root, work] = [join(base, 'state'), join(base, 'work')];
  for (const directory of [root, work]) mkdirSync(directory, { recursive: true });
  const store = {
    service: 'wiki',
    id: 'uploads',
    root,
    path: 'uploads',
    inner: [],
    work,
    filesEvery: 900_000,
    ...more,
  };
  const waiting = new Set<() => void>();
  const copier = createFileCopies({
    clock: systemClock(),
    timers: systemTimers,
    bucket: {
      ...bucket,
      upload(key, ...rest) {
        context.uploads.push(key);
        return context.upload(key, ...rest);
      },
      download(key, ...rest) {
        context.downloads.push(key);
        return bucket.download(key, ...rest);
      },
    },
  });
  copier.subscribe(() => {
    for (const look of waiting) look();
  });
  t.after(async () => {
    await copier.close();
    await removeTree(base);
  });
  const context: FileContext = {
    store,
    directory: join(root, 'uploads'),
    copier,
    uploads: [],
    downloads: [],
    upload: (...request) => bucket.upload(...request),
    write(path, content) {
      mkdirSync(dirname(join(context.directory, path)), { recursive: true });
      writeFileSync(join(context.directory, path), content);
    },
    when: (holds) =>
      new Promise((resolve) => {
        const look = (): void => (holds() ? resolve() : undefined);
        waiting.add(look);
        look();
      }),
    again: () => siteOf(t, bucket, more, base),
  };
  return context;
}

export const blobsAmong = (keys: readonly string[]): number => keys.filter((key) => key.startsWith('blobs/')).length;

/** A line for each entry, made without the code that is tested. */
export function treeOf(directory: string | Uint8Array, above = ''): readonly string[] {
  return readdirSync(Buffer.from(directory), 'latin1')
    .sort()
    .flatMap((own) => {
      const name = Buffer.concat([Buffer.from(directory), Buffer.from(`/${own}`, 'latin1')]);
      const status = lstatSync(name);
      const [path, mode] = [above + own, (status.mode & 0o7777).toString(8)];
      if (status.isDirectory()) return [`${path}/ ${mode}`, ...treeOf(name, `${path}/`)];
      if (status.isSymbolicLink()) return `${path} -> ${readlinkSync(name, 'latin1')}`;
      if (!status.isFile()) return [];
      return `${path} ${mode} ${Math.round(status.mtimeMs)} ${hash('md5', readFileSync(name))}`;
    });
}
