import { readdir } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { type Outcome, ok, readPlainFile } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import { type BindingDocument, parseBinding } from '../binding/parse.ts';
import { type ConfigFault, faultsOf, refusedFaults, unreadable } from '../configuration/fault.ts';
import { type DirectoryOwner, resolveDirectories } from '../fleet/directories.ts';
import { assembleFleet, type Fleet } from '../fleet/fleet.ts';
import { type FleetDocument, parseFleet } from '../fleet/parse.ts';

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

/**
 * The fleet with every valid binding, beside the faults of the others; `fleet` is `null` when fleet.toml itself is
 * faulty.
 */
export async function readFleet(
  directory: string,
  account: DirectoryOwner,
): Promise<{ readonly fleet: Fleet | null; readonly faults: readonly ConfigFault[] }> {
  const root = resolve(directory);
  const faults: ConfigFault[] = [];
  const collect = <T>(outcome: Outcome<T> | ConfigFault): T | null => {
    if (!('ok' in outcome)) faults.push(outcome);
    else if (outcome.ok) return outcome.value;
    else faults.push(...faultsOf(outcome.refusal));
    return null;
  };
  const trust = new PathTrust();
  const fleetFile = join(root, 'fleet.toml');
  const untrusted = await untrustedFault(trust, fleetFile, [root, join(root, 'bindings')]);
  if (untrusted !== null) return { fleet: null, faults: [untrusted] };
  const fleet = collect<FleetDocument>(await readAnd(fleetFile, parseFleet));
  const bindings: BindingDocument[] = [];
  const unread: string[] = [];
  for (const file of await bindingFiles(join(root, 'bindings'), faults)) {
    const binding = collect<BindingDocument>(
      (await untrustedFault(trust, file)) ?? (await readAnd(file, parseBinding)),
    );
    if (binding === null) unread.push(basename(file, '.toml'));
    else bindings.push(binding);
  }
  if (fleet === null) return { fleet: null, faults };
  const directories = resolveDirectories(root, fleet.fleet, account);
  const assembled = assembleFleet(root, fleet, directories, bindings, unread);
  return { fleet: assembled.fleet, faults: [...faults, ...assembled.faults] };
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
async function readAnd<T>(
  file: string,
  parse: (source: Uint8Array, file: string) => Outcome<T>,
): Promise<Outcome<T> | ConfigFault> {
  try {
    const bytes = await readPlainFile(file, { limitBytes: FILE_LIMIT_BYTES, followLink: true });
    return bytes === null ? notRead(file, 'it is not there') : parse(bytes, file);
  } catch (error) {
    return notRead(file, (error as Error).message);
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
