import { existsSync, lstatSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import {
  assembleFleet,
  type BindingDocument,
  type ConfigFault,
  type DirectoryOwner,
  type Fleet,
  type FleetDocument,
  faultAt,
  faultsWithRemedy,
  type PolicyDocument,
  parseBinding,
  parseFleet,
  parsePolicy,
  refusedFaults,
  resolveDirectories,
  unreadable,
} from '@idunn/config';
import { type Clock, type Outcome, ok, readPlainFileSync, systemClock } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import { DirectoryChanges } from './directory-changes.ts';
import { giveWay } from './give-way.ts';

const FILES_LIMIT = 10_000;
const OTHERS_WRITE = 0o022;
/** Largest file that is read. */
const FILE_LIMIT_BYTES = 1_048_576;

/**
 * Reads `fleet.toml`, `bindings/*.toml` and `policies/*.toml`. A refusal lists the faults of all files. To continue
 * with only the valid bindings, use `readFleet`.
 */
export async function loadFleet(directory: string, account: DirectoryOwner): Promise<Outcome<Fleet>> {
  const { fleet, faults } = await readFleet(directory, account);
  return fleet === null || faults.length > 0 ? refusedFaults(faults) : ok(fleet);
}

export interface FleetRead {
  /** The fleet with every valid binding. `null` if fleet.toml itself is invalid. */
  readonly fleet: Fleet | null;
  readonly faults: readonly ConfigFault[];
}

/** Returns the fleet with every valid binding, and the faults of the invalid ones. */
export const readFleet = (directory: string, account: DirectoryOwner): Promise<FleetRead> =>
  new FleetReader(directory, account, systemClock()).read();

interface Reading {
  readonly read: FleetRead;
  readonly fleet: FleetDocument;
  readonly bindings: readonly BindingDocument[];
  /** The bindings whose changes the directory watch could miss. */
  readonly linked: readonly BindingDocument[];
  /** The directory's change count before it was read. `null` if the count cannot be relied on. */
  readonly changes: number | null;
}

/**
 * Reads one fleet repeatedly, and parses only the files whose bytes have changed. For an unchanged fleet it returns the
 * same object.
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
   * Reads every file. With a `target`, it reads only fleet.toml, that target's binding and linked bindings. For the
   * others it relies on the kernel's change notifications for their directory. If the target has no binding, it also
   * lists that directory and reads the policies.
   */
  async read(target?: string): Promise<FleetRead> {
    const trust = new PathTrust();
    const [fleetFile, directory] = [join(this.#root, 'fleet.toml'), join(this.#root, 'bindings')];
    const untrusted = await untrustedFault(trust, fleetFile, [this.#root, directory]);
    if (untrusted !== null) return { fleet: null, faults: [untrusted] };

    const fleet = readAndParse(fleetFile, parseFleet, this.#fleets);
    const last = this.#last;
    // Read after the `await` above, so the kernel's notification of any earlier change has arrived.
    const changes = target === undefined && last === null ? null : this.#changes.count();
    const isFleetFileSame = fleet.value === last?.fleet;
    if (
      target !== undefined &&
      isFleetFileSame &&
      last.changes === changes &&
      (await this.#isCurrentFor(trust, last, target))
    ) {
      return last.read;
    }

    const faults = [...fleet.faults];
    const { bindings, linked, unread } = await this.#readBindings(trust, directory, faults);
    faults.push(...(await policyFaults(trust, this.#root, bindings)));
    if (fleet.value === null) return { fleet: null, faults };

    const isSame =
      isFleetFileSame &&
      faults.length + last.read.faults.length === 0 &&
      bindings.length === last.bindings.length &&
      bindings.every((binding, at) => binding === last.bindings[at]);
    const read = isSame ? last.read : this.#assemble(fleet.value, bindings, unread, faults);
    // After a fault, read everything again next time, because a fault can go away without a change to the file.
    this.#last = { read, fleet: fleet.value, bindings, linked, changes: faults.length === 0 ? changes : null };
    return read;
  }

  /** Whether the last reading is still valid for the target: its binding and all linked bindings are unchanged. */
  async #isCurrentFor(trust: PathTrust, { read, linked, bindings }: Reading, target: string): Promise<boolean> {
    const targetBinding = read.fleet?.bindings.get(target);
    if (targetBinding === undefined && !(await this.#isComplete(trust, bindings))) return false;
    for (const binding of targetBinding === undefined ? linked : [targetBinding, ...linked]) {
      if ((await this.#readBinding(trust, binding.document.file)).value?.document !== binding.document) return false;
    }
    return true;
  }

  /** Whether the directory has as many binding files as `bindings`, and no policy has a fault. */
  async #isComplete(trust: PathTrust, bindings: readonly BindingDocument[]): Promise<boolean> {
    const names = await readdir(join(this.#root, 'bindings')).catch(() => []);
    if (names.filter(isToml).length !== bindings.length) return false;
    return (await policyFaults(trust, this.#root, bindings)).length === 0;
  }

  async #readBindings(trust: PathTrust, directory: string, faults: ConfigFault[]) {
    const [bindings, linked, unread]: [BindingDocument[], BindingDocument[], string[]] = [[], [], []];
    const files = new Set(await filesIn(directory, faults));
    for (const file of this.#bindings.keys()) if (!files.has(file)) this.#bindings.delete(file);
    for (const file of files) {
      const { value, faults: fileFaults, isLinked } = await this.#readBinding(trust, file);
      faults.push(...fileFaults);
      if (value === null) unread.push(basename(file, '.toml'));
      else bindings.push(value);
      if (value !== null && isLinked) linked.push(value);
    }
    return { bindings, linked, unread };
  }

  async #readBinding(trust: PathTrust, file: string): Promise<Parsed<BindingDocument> & { isLinked: boolean }> {
    await giveWay();
    const { isLinked, isPrivate } = inspectFile(file);
    const untrusted = isPrivate ? null : await untrustedFault(trust, file);
    if (untrusted !== null) return { value: null, faults: [untrusted], isLinked };
    return { ...readAndParse(file, parseBinding, this.#bindings), isLinked };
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

/** Reads the current policy that a binding names. Returns `null` if the binding names none. */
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
  return untrusted === null ? readAndParse(file, parsePolicy, POLICIES) : { value: null, faults: [untrusted] };
}

/** Collects the faults of every policy file, used or not, and of each binding that names a missing policy. */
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
function inspectFile(file: string): { readonly isLinked: boolean; readonly isPrivate: boolean } {
  try {
    const stats = lstatSync(file);
    const isPrivate =
      stats.isFile() && [0, process.geteuid?.()].includes(stats.uid) && (stats.mode & OTHERS_WRITE) === 0;
    return { isLinked: stats.isSymbolicLink() || stats.nlink > 1, isPrivate };
  } catch {
    return { isLinked: true, isPrivate: false };
  }
}

/** For each file, the bytes that last parsed without a fault, and the parsed value. */
type Memo<T> = Map<string, { readonly bytes: Buffer; readonly value: T }>;

interface Parsed<T> {
  readonly value: T | null;
  readonly faults: readonly ConfigFault[];
}

/** A fleet's files decide what runs and as which user, so a file that another user could have written is not read. */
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

/** Any error with one file, including an exception in our own code, is a fault of that file alone. */
function readAndParse<T>(
  file: string,
  parse: (source: Uint8Array, file: string) => Outcome<T>,
  memo: Memo<T>,
): Parsed<T> {
  try {
    const bytes = readPlainFileSync(file, { limitBytes: FILE_LIMIT_BYTES, followLink: true });
    if (bytes === null) return { value: null, faults: [notRead(file, 'it is not there')] };
    const cached = memo.get(file);
    if (cached?.bytes.equals(bytes)) return { value: cached.value, faults: [] };
    const parsed = parse(bytes, file);
    if (parsed.ok) memo.set(file, { bytes, value: parsed.value });
    return parsed.ok ? { value: parsed.value, faults: [] } : { value: null, faults: faultsWithRemedy(parsed.refusal) };
  } catch (error) {
    return { value: null, faults: [notRead(file, (error as Error).message)] };
  }
}

const isToml = (name: string): boolean => name.endsWith('.toml') && !name.startsWith('.');

/** A missing directory counts as empty. An unreadable one is a fault. */
async function filesIn(directory: string, faults: ConfigFault[]): Promise<readonly string[]> {
  try {
    const names = (await readdir(directory)).filter(isToml);
    if (names.length <= FILES_LIMIT) return names.toSorted().map((name) => join(directory, name));
    faults.push(notRead(directory, `it holds more than ${FILES_LIMIT} ${basename(directory)}`));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') faults.push(notRead(directory, (error as Error).message));
  }
  return [];
}

const notRead = (file: string, because: string): ConfigFault =>
  unreadable(file, { line: 1, column: 1, shown: '', because });
