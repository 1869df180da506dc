import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

export const NO_MOUNT = spawnSync('unshare', ['--mount', 'true']).status === 0 ? false : 'it needs the right to mount';

export const ACCIDENTS = ['detached', 'emptied', 'swapped', 'mounted over', 'swapped with an older state'] as const;
export type Accident = (typeof ACCIDENTS)[number] | 'database deleted';

/** A state root that is the mount point of a disk, and what may happen to it. */
export class Disk {
  readonly root: string;
  /** Holds the disk's own directory, and what is put in its place. */
  readonly #shelf: string;

  constructor(root: string, shelf: string) {
    this.root = root;
    this.#shelf = shelf;
    for (const path of [root, this.#at('disk'), this.#at('aside')]) mkdirSync(path, { recursive: true });
    execFileSync('chown', ['--reference', root, this.#at('disk')]);
    this.#mount('disk');
  }

  /** Copies a state, to be put in this one's place later. */
  keep(as: 'swapped' | 'swapped with an older state', from: string): void {
    execFileSync('cp', ['-a', from, this.#at(as)]);
  }

  /** Answers what undoes it. */
  suffer(accident: Accident): () => void {
    if (accident === 'emptied') return this.#takeAway(() => true);
    if (accident === 'database deleted') return this.#takeAway((name) => /^[^.].*\.(db|sqlite)/.test(name));
    if (accident === 'detached') {
      this.#unmount();
      return () => {
        for (const name of readdirSync(this.root)) rmSync(join(this.root, name), { recursive: true });
        this.#mount('disk');
      };
    }
    if (accident === 'mounted over') execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=755', 'tmpfs', this.root]);
    else this.#mount(accident);
    return () => this.#unmount();
  }

  /** The state moves whole to another disk, whose files all have other numbers. */
  replaceByCopy(): void {
    this.#unmount();
    renameSync(this.#at('disk'), this.#at('smaller'));
    execFileSync('cp', ['-a', this.#at('smaller'), this.#at('disk')]);
    this.#mount('disk');
  }

  end(): void {
    while (spawnSync('umount', ['-l', this.root]).status === 0);
  }

  #takeAway(isTaken: (name: string) => boolean): () => void {
    const [disk, aside] = [this.#at('disk'), this.#at('aside')];
    for (const name of readdirSync(disk).filter(isTaken)) renameSync(join(disk, name), join(aside, name));
    return () => {
      for (const name of readdirSync(disk).filter(isTaken)) rmSync(join(disk, name), { recursive: true });
      // The marker comes last, as the state is not back before its stores are.
      for (const name of readdirSync(aside).toSorted().toReversed()) renameSync(join(aside, name), join(disk, name));
    };
  }

  #at(name: string): string {
    return join(this.#shelf, name);
  }

  #mount(name: string): void {
    execFileSync('mount', ['--bind', '--make-private', this.#at(name), this.root]);
  }

  #unmount(): void {
    execFileSync('umount', ['-l', this.root]);
  }
}
