import { existsSync, lstatSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { type Clock, type Outcome, ok, readPlainFileSync, systemClock } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import { type BindingDocument, parseBinding } from '../binding/parse.ts';
import { faultAt } from '../configuration/document.ts';
import { type ConfigFault, faultsOf, refusedFaults, unreadable } from '../configuration/fault.ts';
import { type DirectoryOwner, resolveDirectories } from '../fleet/directories.ts';
import { assembleFleet, type Fleet } from '../fleet/fleet.ts';
import { type FleetDocument, parseFleet } from '../fleet/parse.ts';
import { type PolicyDocument, parsePolicy } from '../policy/policy.ts';
import { DirectoryChanges } from './directory-changes.ts';
import { giveWay } from './give-way.ts';

const FILES_LIMIT = 10_000;
const OTHERS_WRITE = 0o022;
/** Largest file that is read. */
const FILE_LIMIT_BYTES = 1_048_576;

/**
 * Reads `fleet.toml`, `bindings/*.toml` and `policies/*.toml`. Refused with the faults of all files at once. To go on
 * with the bindings that are valid, use `readFleet`.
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
  readonly fleet: FleetDocument;
  readonly bindings: readonly BindingDocument[];
  /** Those whose change the watch of the directory could miss. */
  readonly linked: readonly BindingDocument[];
  /** The directory's count before it was read; `null` if that says nothing. */
  readonly changes: number | null;
}

/**
 * Reads one fleet again and again, and parses only the files whose bytes have changed. An unchanged fleet is the very
 * same answer.
 */
export class FleetReader {
  readonly #root: string;
  readonly #account: DirectoryOwner;
  readonly #changes: DirectoryChanges;
  readonly #fleets: Memo<FleetDocument> = new Map();
  readonly #bindings: Memo<BindingDocument> = new Map();
  #last: Reading | null = null;

  constructor(directory: string, account: DirectoryOwner, clock: Clock) {
    this.#root = resolve(directory);
    this.#account = account;
    this.#changes = new DirectoryChanges(join(this.#root, 'bindings'), clock);
  }

  /**
   * Reads every file. With a `target` it reads fleet.toml, that target's binding and linked ones, and for the others
   * relies on the kernel, which tells of each change in their directory.
   */
  async read(target?: string): Promise<FleetRead> {
    const trust = new PathTrust();
    const [fleetFile, directory] = [join(this.#root, 'fleet.toml'), join(this.#root, 'bindings')];
    const untrusted = await untrustedFault(trust, fleetFile, [this.#root, directory]);
    if (untrusted !== null) return { fleet: null, faults: [untrusted] };
    const fleet = readAnd(fleetFile, parseFleet, this.#fleets);
    const last = this.#last;
    // Asked after that wait: by now the kernel's word of an earlier change has been heard.
    const changes = target === undefined && last === null ? null : this.#changes.count();
    const isAsLast = fleet.value === last?.fleet;
    if (target !== undefined && isAsLast && last.changes === changes && (await this.#holdsFor(trust, last, target))) {
      return last.read;
    }
    const faults = [...fleet.faults];
    const { bindings, linked, unread } = await this.#readBindings(trust, directory, faults);
    faults.push(...(await policyFaults(trust, this.#root, bindings)));
    if (fleet.value === null) return { fleet: null, faults };
    const isSame =
      isAsLast &&
      faults.length + last.read.faults.length === 0 &&
      bindings.length === last.bindings.length &&
      bindings.every((binding, at) => binding === last.bindings[at]);
    const read = isSame ? last.read : this.#assemble(fleet.value, bindings, unread, faults);
    // What is wrong with a file may pass without a change to it.
    this.#last = { read, fleet: fleet.value, bindings, linked, changes: faults.length === 0 ? changes : null };
    return read;
  }

  async #holdsFor(trust: PathTrust, { read, linked }: Reading, target: string): Promise<boolean> {
    const own = read.fleet?.bindings.get(target);
    if (own === undefined) return false;
    for (const binding of [own, ...linked]) {
      if ((await this.#readBinding(trust, binding.document.file)).value !== binding) return false;
    }
    return true;
  }

  async #readBindings(trust: PathTrust, directory: string, faults: ConfigFault[]) {
    const [bindings, linked, unread]: [BindingDocument[], BindingDocument[], string[]] = [[], [], []];
    const files = new Set(await filesIn(directory, faults));
    for (const file of this.#bindings.keys()) if (!files.has(file)) this.#bindings.delete(file);
    for (const file of files) {
      const { value, faults: own, isLinked } = await this.#readBinding(trust, file);
      faults.push(...own);
      if (value === null) unread.push(basename(file, '.toml'));
      else bindings.push(value);
      if (value !== null && isLinked) linked.push(value);
    }
    return { bindings, linked, unread };
  }

  async #readBinding(trust: PathTrust, file: string): Promise<Parsed<BindingDocument> & { isLinked: boolean }> {
    await giveWay();
    const { isLinked, isPrivate } = look(file);
    const untrusted = isPrivate ? null : await untrustedFault(trust, file);
    if (untrusted !== null) return { value: null, faults: [untrusted], isLinked };
    return { ...readAnd(file, parseBinding, this.#bindings), isLinked };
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

/** The policy that a binding names, as its file is now; `null`: it names none. */
export async function readPolicy(root: string, bound: BindingDocument): Promise<Outcome<PolicyDocument | null>> {
  const file = policyFileOf(root, bound);
  if (file === null) return ok(null);
  if (!existsSync(file)) return refusedFaults([noPolicy(bound, file)]);
  const { value, faults } = await readPolicyFile(new PathTrust(), file);
  return value === null ? refusedFaults(faults) : ok(value);
}

const policyFileOf = (root: string, { binding: { policy } }: BindingDocument): string | null =>
  policy === undefined ? null : join(root, 'policies', `${policy}.toml`);

const noPolicy = ({ document }: BindingDocument, file: string): ConfigFault =>
  faultAt(document, ['policy'], 'undefined-reference', `there is no file ${file}`);

const POLICIES: Memo<PolicyDocument> = new Map();

async function readPolicyFile(trust: PathTrust, file: string): Promise<Parsed<PolicyDocument>> {
  const untrusted = await untrustedFault(trust, file);
  if (POLICIES.size > FILES_LIMIT) POLICIES.clear();
  return untrusted === null ? readAnd(file, parsePolicy, POLICIES) : { value: null, faults: [untrusted] };
}

/** Of every policy file, named or not, and of each binding that names one that is not there. */
async function policyFaults(trust: PathTrust, root: string, bindings: readonly BindingDocument[]) {
  const faults: ConfigFault[] = [];
  const files = new Set(await filesIn(join(root, 'policies'), faults));
  for (const bound of faults.length === 0 ? bindings : []) {
    const file = policyFileOf(root, bound);
    if (file !== null && !files.has(file)) faults.push(noPolicy(bound, file));
  }
  for (const file of files) faults.push(...(await readPolicyFile(trust, file)).faults);
  return faults;
}

/** `isLinked`: the file can change through another directory. `isPrivate`: only we and root can write it. */
function look(file: string): { readonly isLinked: boolean; readonly isPrivate: boolean } {
  try {
    const own = lstatSync(file);
    const isPrivate = own.isFile() && [0, process.geteuid?.()].includes(own.uid) && (own.mode & OTHERS_WRITE) === 0;
    return { isLinked: own.isSymbolicLink() || own.nlink > 1, isPrivate };
  } catch {
    return { isLinked: true, isPrivate: false };
  }
}

/** By file, the bytes that were last parsed without a fault, and what they say. */
type Memo<T> = Map<string, { readonly bytes: Buffer; readonly value: T }>;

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
function readAnd<T>(file: string, parse: (source: Uint8Array, file: string) => Outcome<T>, memo: Memo<T>): Parsed<T> {
  try {
    const bytes = readPlainFileSync(file, { limitBytes: FILE_LIMIT_BYTES, followLink: true });
    if (bytes === null) return { value: null, faults: [notRead(file, 'it is not there')] };
    const known = memo.get(file);
    if (known?.bytes.equals(bytes)) return { value: known.value, faults: [] };
    const parsed = parse(bytes, file);
    if (parsed.ok) memo.set(file, { bytes, value: parsed.value });
    return parsed.ok ? { value: parsed.value, faults: [] } : { value: null, faults: faultsOf(parsed.refusal) };
  } catch (error) {
    return { value: null, faults: [notRead(file, (error as Error).message)] };
  }
}

/** A directory that is not there has no files yet; one that cannot be read is a fault. */
async function filesIn(directory: string, faults: ConfigFault[]): Promise<readonly string[]> {
  try {
    const names = (await readdir(directory)).filter((name) => name.endsWith('.toml') && !name.startsWith('.'));
    if (names.length <= FILES_LIMIT) return names.toSorted().map((name) => join(directory, name));
    faults.push(notRead(directory, `it holds more than ${FILES_LIMIT} ${basename(directory)}`));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') faults.push(notRead(directory, (error as Error).message));
  }
  return [];
}

const notRead = (file: string, because: string): ConfigFault =>
  unreadable(file, { line: 1, column: 1, shown: '', because });
