// A project's data with a large folder, for the tests of linked files.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext } from 'node:test';
import { unmountBelow } from '../../copy/trial/overlays.ts';
import { mountLayers, setLowerLayer, unmountLayers } from '../links/layers.ts';
import { canClone } from '../links/linked-file.ts';
import { placeLinked } from '../links/place.ts';
import { mirror } from '../mirror.ts';
import { INDEX_FILE, type MirrorEntry, writeIndex } from '../mirror-index.ts';
import { packExactParts } from '../pack-parts.ts';
import { unpackExact } from '../unpack.ts';
import { facts, state as someState } from './backups.ts';
import { describeTree } from './trees.ts';

/** A time at which every file counts as settled. */
const LATER_MS = 2 ** 48;
export const UPLOADS = '/volumes/uploads';
export const SNAPSHOT = '.idunn-snapshot';
export const isClone = canClone(tmpdir(), tmpdir());
export const onlyHardLinks = { skip: isClone && 'this file system has clones' };
export const onlyClones = { skip: !isClone && 'this file system has no clones' };
export const asRoot = { skip: process.geteuid?.() !== 0 && 'a mount needs root' };

/** A copy's files have more names than a restored tree's. */
export const content = (top: string) => describeTree(top).map((entry) => ({ ...entry, links: 0 }));

export class Project {
  readonly root = fs.mkdtempSync(join(tmpdir(), 'links-'));
  readonly live = join(this.root, 'data');
  readonly state = { ...someState, root: this.root };
  readonly #known = new Map<string, MirrorEntry>();
  /** Whether the disk has room for a copy of the uploads. */
  fits = false;
  #backups = 0;

  constructor(t?: TestContext) {
    t?.after(() => this.remove());
    this.write('a/photo.jpg', 'a photo');
    fs.utimesSync(this.at('a/photo.jpg'), 1e9, 1e9);
  }

  async remove(): Promise<void> {
    await unmountLayers(join(this.root, 'trial/data'));
    unmountBelow(this.root);
    fs.rmSync(this.root, { recursive: true });
  }

  at(path: string, top = this.live): string {
    return join(top, UPLOADS, path);
  }

  write(path: string, text: string | Uint8Array): void {
    fs.mkdirSync(dirname(this.at(path)), { recursive: true });
    fs.writeFileSync(this.at(path), text);
  }

  /** Runs one pass into the copy `name`. The copy `trial` has its links apart. */
  async pass(name = SNAPSHOT, { checksCopy = true, hasIndex = true, copied = [] as string[], open = [0] } = {}) {
    const [to, apartIn] = [join(this.root, name, 'data'), name === 'trial' ? join(this.root, 'links') : undefined];
    fs.mkdirSync(dirname(to), { recursive: true });
    const links = {
      rules: { linked: [UPLOADS], copied },
      isClone,
      hardLinked: this.fits || isClone ? [] : [UPLOADS],
      otherCopies: [join(this.root, name === 'trial' ? `${SNAPSHOT}/data` : 'links')],
      looksAtEach: checksCopy || ((this.fits || isClone) && !apartIn),
      open: new Set(open),
      apartIn,
    };
    const how = { beganMs: LATER_MS, mapped: new Set<number>(), checksCopy, mayBeLinked: !apartIn, onChunk() {} };
    const result = await mirror({ from: this.live, to, links, ...how }, hasIndex ? this.#known.get(name) : undefined);
    this.#known.set(name, result.top);
    await writeIndex(join(dirname(to), INDEX_FILE), to, { top: result.top, isDurable: false });
    this.#awaitTick();
    return { ...result, to };
  }

  async mounted(): Promise<string> {
    const data = join(this.root, 'trial/data');
    fs.mkdirSync(join(this.root, 'links'), { recursive: true });
    await setLowerLayer(data, join(this.root, 'links'));
    await mountLayers(data);
    return data;
  }

  /** Mounts another file system, until the project is removed. */
  addDisk(directory: string): string {
    fs.mkdirSync(directory);
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', directory]);
    return directory;
  }

  async backUp(directory = this.root, root = join(this.root, SNAPSHOT)): Promise<string> {
    const file = join(directory, `${facts.target}_${++this.#backups}.parts`);
    fs.mkdirSync(file);
    const [shared, links] = [join(directory, 'shared'), { linked: [UPLOADS], copied: [] }];
    await packExactParts({ root, file, facts, shared, renewsParts: true, links });
    return file;
  }

  async restore(file: string, linked?: 'link-back', state = this.state, accept?: readonly string[]) {
    const root = join(fs.mkdtempSync(join(this.root, 'restored-')), 'state');
    const unpacked = await unpackExact(file, root, state, undefined, { linked, accept });
    assert.ok(unpacked.ok, JSON.stringify(unpacked));
    const data = join(root, 'data');
    if (unpacked.value.linked)
      await placeLinked({ from: { backup: file }, to: data, stateRoot: this.root, setAside: join(this.root, 'aside') });
    return { data, warnings: unpacked.value.warnings ?? [] };
  }

  /** Does what a restore does once the data is ready: the present data is set aside, and `data` takes its place. */
  exchange(data: string): string {
    const setAside = join(this.root, 'aside');
    fs.mkdirSync(setAside);
    fs.renameSync(this.live, join(setAside, 'data'));
    fs.renameSync(data, this.live);
    return setAside;
  }

  isLinked(path: string, copy: string): boolean {
    return fs.statSync(this.at(path, copy)).ino === fs.statSync(this.at(path)).ino;
  }

  /** Passes here count every ctime as settled, which is true once the kernel's clock has moved on. */
  #awaitTick(): void {
    const tick = (): number => {
      fs.writeFileSync(join(this.root, 'tick'), 'x');
      return fs.statSync(join(this.root, 'tick')).ctimeMs;
    };
    for (const first = tick(); tick() === first;);
  }
}

export const inodeOf = (file: string): number => fs.statSync(file).ino;
export const inBackup = (file: string): string => join(file, 'linked/data');

/** Changes a file's bytes, and keeps its size and its time. */
export function overwrite(file: string): void {
  const { size, atime, mtime } = fs.statSync(file);
  fs.writeFileSync(file, Buffer.alloc(size, '#'), { flag: 'r+' });
  fs.utimesSync(file, atime, mtime);
}
