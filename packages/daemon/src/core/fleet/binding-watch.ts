import { chmod, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type EngineApi, type EngineEvent, targetOf } from '@idunn/authority';
import { type DaemonContext, OBSERVER_TARGET } from '../context.ts';
import { listRecords, readRecord } from '../records.ts';
import { type DirectoryWatch, directoryWatch } from './directory-watch.ts';

/**
 * Opens an incident for each recorded target whose binding file is gone. Its processes are not touched. It also closes
 * the bindings to other users.
 */
export class BindingWatch {
  readonly #context: DaemonContext;
  readonly #engine: Pick<EngineApi, 'reportBinding'>;
  readonly #directory: string;
  readonly #watch: DirectoryWatch;
  /** Every target that has or had a record; `null` until they are read. */
  #targets: Set<string> | null = null;
  /** Files of another owner, or on a read-only disk. Each is logged once. */
  readonly #unchangeable = new Set<string>();
  #missing: ReadonlySet<string> = new Set();

  constructor(context: DaemonContext, engine: Pick<EngineApi, 'reportBinding'>) {
    this.#context = context;
    this.#engine = engine;
    this.#directory = join(context.fleet.directory, 'bindings');
    const directories = [context.fleet.directory, this.#directory];
    this.#watch = directoryWatch(context, { part: 'bindings', directories }, () => this.#check());
  }

  /** Bindings that are gone, by target. */
  get missing(): ReadonlySet<string> {
    return this.#missing;
  }

  start(): void {
    this.#watch.checkNow();
  }

  hear(event: EngineEvent): void {
    if (event.event === 'queued') this.#targets?.add(event.target);
    if (event.event === 'outcome' && this.#missing.has(event.target)) this.#watch.checkNow();
  }

  stop(): Promise<void> {
    return this.#watch.stop();
  }

  /** A binding may hold a password, and so may an editor's copy of it. The directory stays open, for the names. */
  async #makePrivate(names: Iterable<string>): Promise<void> {
    for (const name of names) {
      const file = join(this.#directory, name);
      const status = await stat(file).catch(() => null);
      if (status?.isFile() !== true || (status.mode & 0o004) === 0 || this.#unchangeable.has(file)) continue;
      await chmod(file, status.mode & 0o700).catch((err: unknown) => {
        this.#unchangeable.add(file);
        this.#context.log.warn({ part: 'bindings', err }, `other users can read ${file}`);
      });
    }
  }

  async #check(): Promise<void> {
    const { store, fleet } = this.#context;
    this.#targets ??= new Set((await listRecords(store, 'target', null)).map(({ target }) => targetOf(target)));
    // Reading every binding is costly, so it is done only for a target that has no file of its name.
    const files = new Set(await readdir(this.#directory).catch(() => []));
    await this.#makePrivate(files);
    const bound = new Set([OBSERVER_TARGET, ...fleet.last.targets.filter((target) => files.has(`${target}.toml`))]);
    const unmatched: string[] = [];
    for (const target of this.#targets) {
      if (!bound.has(target) && (await readRecord(store, 'target', target)) !== null) unmatched.push(target);
    }
    const { targets, faults } = unmatched.length === 0 ? fleet.last : await fleet.read();
    // A directory that cannot be listed says nothing about its files (I10).
    if (faults.some(({ file }) => file === this.#directory)) return;
    const missing = new Set(unmatched.filter((target) => !targets.includes(target)));
    for (const target of new Set([...this.#missing, ...missing])) {
      const detail = `No file in ${this.#directory} binds ${target} any more`;
      this.#engine.reportBinding(target, missing.has(target) ? detail : null);
    }
    this.#missing = missing;
  }
}
