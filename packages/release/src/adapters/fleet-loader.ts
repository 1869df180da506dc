import { readdir } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { type Clock, type Outcome, ok, readPlainFile, systemClock } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import { type BindingDocument, parseBinding } from '../binding/parse.ts';
import { type ConfigFault, faultsOf, refusedFaults, unreadable } from '../configuration/fault.ts';
import { type DirectoryOwner, resolveDirectories } from '../fleet/directories.ts';
import { assembleFleet, type Fleet } from '../fleet/fleet.ts';
import { type FleetDocument, parseFleet } from '../fleet/parse.ts';
import { BindingMemo } from './binding-memo.ts';
import { giveWay } from './give-way.ts';

const BINDINGS_LIMIT = 10_000;
/** Largest file that is read. */
const FILE_LIMIT_BYTES = 1_048_576;

/**
 * Reads `fleet.toml` and `bindings/*.toml`. Refused with the faults of all files at once. To go on with the bindings
 * that are valid, use `readFleet`.
 */
export async function loadFleet(directory: string, account: DirectoryOwner): Promise<Outcome<Fleet>> {
  const { fleet, faults } = await readFleet(directory, account);
  return fleet === null || faults.length > 0 ? refusedFaults(faults) : ok(fleet);
}

export interface FleetRead {
  /** With every valid binding; `null` when fleet.toml itself is faulty. */
  readonly fleet: Fleet | null;
  readonly faults: readonly ConfigFault[];
}

/** The fleet with every valid binding, beside the faults of the others. */
export const readFleet = (directory: string, account: DirectoryOwner): Promise<FleetRead> =>
  new FleetReader(directory, account, systemClock()).read();

interface Reading {
  readonly read: FleetRead;
  readonly text: string;
  readonly bindings: readonly BindingDocument[];
  /** Those whose change the watch of the directory could miss. */
  readonly linked: readonly BindingDocument[];
}

/** Reads one fleet again and again, and parses only what has changed. An unchanged fleet is the very same answer. */
export class FleetReader {
  readonly #root: string;
  readonly #account: DirectoryOwner;
  readonly #memo: BindingMemo;
  #last: (Reading & { readonly changes: number | null }) | null = null;

  constructor(directory: string, account: DirectoryOwner, clock: Clock) {
    this.#root = resolve(directory);
    this.#account = account;
    this.#memo = new BindingMemo(clock);
  }

  /**
   * Looks at every file. With a `target` it looks at fleet.toml, that target's binding and linked ones, and for the
   * others relies on the kernel, which tells of each change in their directory.
   */
  async read(target?: string): Promise<FleetRead> {
    const trust = new PathTrust();
    const [fleetFile, directory] = [join(this.#root, 'fleet.toml'), join(this.#root, 'bindings')];
    const untrusted = await untrustedFault(trust, fleetFile, [this.#root, directory]);
    if (untrusted !== null) return { fleet: null, faults: [untrusted] };
    const fleet = await readAnd(fleetFile, parseFleet);
    // Asked after those waits: by now the kernel's word of an earlier change has been heard.
    const changes = target === undefined && this.#last === null ? null : this.#memo.changesIn(directory);
    const last = this.#last;
    const isAsLast = fleet.value !== null && fleet.value.document.text === last?.text;
    if (target !== undefined && isAsLast && last.changes === changes && (await this.#holdsFor(trust, last, target))) {
      return last.read;
    }
    const faults = [...fleet.faults];
    const { bindings, linked, unread } = await this.#readBindings(trust, directory, faults);
    if (fleet.value === null) {
      this.#last = null;
      return { fleet: null, faults };
    }
    const isSame =
      isAsLast &&
      faults.length + last.read.faults.length === 0 &&
      bindings.length === last.bindings.length &&
      bindings.every(({ digest, document }, at) => {
        const before = last.bindings[at];
        return before?.digest === digest && before.document.file === document.file;
      });
    const read = isSame ? last.read : this.#assemble(fleet.value, bindings, unread, faults);
    // What is wrong with a file may pass without a change to it.
    const isWhole = faults.length === 0;
    this.#last = { read, text: fleet.value.document.text, bindings, linked, changes: isWhole ? changes : null };
    return read;
  }

  async #holdsFor(trust: PathTrust, { read, linked }: Reading, target: string): Promise<boolean> {
    const own = read.fleet?.bindings.get(target);
    if (own === undefined) return false;
    for (const { digest, document } of [own, ...linked]) {
      const { file } = document;
      if ((await this.#readBinding(trust, file, this.#memo.look(file))).value?.digest !== digest) return false;
    }
    return true;
  }

  async #readBindings(trust: PathTrust, directory: string, faults: ConfigFault[]) {
    const [bindings, linked, unread]: [BindingDocument[], BindingDocument[], string[]] = [[], [], []];
    const files = await bindingFiles(directory, faults);
    this.#memo.keepOnly(files);
    for (const file of files) {
      await giveWay();
      const seen = this.#memo.look(file);
      const { value, faults: own } = await this.#readBinding(trust, file, seen);
      faults.push(...own);
      if (value === null) unread.push(basename(file, '.toml'));
      else bindings.push(value);
      if (value !== null && seen.isLinked) linked.push(value);
    }
    return { bindings, linked, unread };
  }

  async #readBinding(
    trust: PathTrust,
    file: string,
    { stamp, isPrivate }: ReturnType<BindingMemo['look']>,
  ): Promise<Parsed<BindingDocument>> {
    const known = this.#memo.recall(file, stamp);
    const untrusted = known !== null && isPrivate ? null : await untrustedFault(trust, file);
    if (untrusted !== null) return { value: null, faults: [untrusted] };
    if (known !== null) return { value: known, faults: [] };
    const parsed = await readAnd(file, parseBinding);
    if (parsed.value !== null) this.#memo.remember(file, stamp, parsed.value);
    return parsed;
  }

  #assemble(
    fleet: FleetDocument,
    bindings: readonly BindingDocument[],
    unread: readonly string[],
    faults: readonly ConfigFault[],
  ): FleetRead {
    const directories = resolveDirectories(this.#root, fleet.fleet, this.#account);
    const assembled = assembleFleet(this.#root, fleet, directories, bindings, unread);
    return { fleet: assembled.fleet, faults: [...faults, ...assembled.faults] };
  }
}

interface Parsed<T> {
  readonly value: T | null;
  readonly faults: readonly ConfigFault[];
}

/** A fleet's files say what runs, and as whom: one that another user could have written is not read. */
async function untrustedFault(
  trust: PathTrust,
  file: string,
  directories: readonly string[] = [],
): Promise<ConfigFault | null> {
  const untrusted = await trust.checkAll([...directories, file]);
  if (untrusted === null) return null;
  const message = `the file is not followed: ${untrusted.because}; if it says what you wrote, ${untrusted.mend}`;
  return { code: 'fleet-untrusted', file, line: 1, column: 1, text: '', field: '', message };
}

/** Whatever is wrong with one file, our own code's trouble with it included, is a fault of that file alone. */
async function readAnd<T>(file: string, parse: (source: Uint8Array, file: string) => Outcome<T>): Promise<Parsed<T>> {
  try {
    const bytes = await readPlainFile(file, { limitBytes: FILE_LIMIT_BYTES, followLink: true });
    if (bytes === null) return { value: null, faults: [notRead(file, 'it is not there')] };
    const parsed = parse(bytes, file);
    return parsed.ok ? { value: parsed.value, faults: [] } : { value: null, faults: faultsOf(parsed.refusal) };
  } catch (error) {
    return { value: null, faults: [notRead(file, (error as Error).message)] };
  }
}

/** A fleet without a bindings directory has no targets yet; one that cannot be read is a fault. */
async function bindingFiles(directory: string, faults: ConfigFault[]): Promise<readonly string[]> {
  try {
    const names = (await readdir(directory)).filter((name) => name.endsWith('.toml') && !name.startsWith('.'));
    if (names.length <= BINDINGS_LIMIT) return names.toSorted().map((name) => join(directory, name));
    faults.push(notRead(directory, `it holds more than ${BINDINGS_LIMIT} bindings`));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') faults.push(notRead(directory, (error as Error).message));
  }
  return [];
}

const notRead = (file: string, because: string): ConfigFault =>
  unreadable(file, { line: 1, column: 1, shown: '', because });
