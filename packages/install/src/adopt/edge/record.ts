import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { holdLock, type LockAttempt, namesIn, replaceFile } from '@idunn/kernel';
import type { Adoption } from '../phases.ts';

/** The open adoptions of a fleet: one file for each, in its state directory. */
export class Adoptions {
  readonly #directory: string;

  constructor(state: string) {
    this.#directory = join(state, 'adoptions');
  }

  /** Only one command at a time may move a unit. */
  async lock(): Promise<LockAttempt> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    return holdLock(join(this.#directory, 'lock'));
  }

  async all(): Promise<readonly Adoption[]> {
    const names = await namesIn(this.#directory);
    const files = names.filter((name) => name.endsWith('.json')).map((name) => join(this.#directory, name));
    return Promise.all(files.map(readAdoption));
  }

  async record(adoption: Adoption, again?: readonly string[]): Promise<void> {
    const written = await replaceFile(this.#fileOf(adoption), `${JSON.stringify({ ...adoption, again })}\n`);
    if (written.kind !== 'durable') throw new Error(`${this.#fileOf(adoption)} cannot be written: ${written.because}`);
  }

  forget(adoption: Adoption): Promise<void> {
    return rm(this.#fileOf(adoption), { force: true });
  }

  #fileOf({ target }: Adoption): string {
    return join(this.#directory, `${target}.json`);
  }
}

async function readAdoption(file: string): Promise<Adoption> {
  const read = await readFile(file, 'utf8')
    .then((text) => JSON.parse(text) as Adoption | null)
    .catch(() => null);
  if (read?.schema === 'idunn.adoption-record/v1') return read;
  throw new Error(`${file} is not a record of an adoption that this version can read`);
}
