import { basename, join } from 'node:path';
import type { ConfigFault, DirectoryOwner, Fleet } from '@idunn/config';
import { type Clock, type Outcome, ok, systemClock } from '@idunn/kernel';
import { FleetReader, loadFleet } from '@idunn/release';

/** The fleet's configuration files, read from disk on every request. */
export interface FleetSource {
  readonly directory: string;
  /**
   * Reads the files. If fleet.toml has become invalid, returns the last valid fleet with the faults. With `about`,
   * skips the unchanged files of other targets.
   */
  read(about?: string): Promise<FleetReading>;
  /**
   * Reads the files to plan one target. Refuses with all faults if fleet.toml or the target's binding is invalid, even
   * if an earlier version was valid.
   */
  readFor(target: string): Promise<Outcome<FleetReading>>;
  /** From now on each read also waits for `follower`, so that its caller finds the files applied. */
  afterRead(follower: () => Promise<void>): void;
  /** The result of the last `read`. */
  readonly last: FleetReading;
}

export interface FleetReading {
  readonly fleet: Fleet;
  readonly faults: readonly ConfigFault[];
  /** Every target that has a binding file, a faulty one included: its `up` is then rejected with the faults. */
  readonly targets: readonly string[];
  /** For each of `targets`, whether its binding is free of faults. */
  readonly validity: ReadonlyMap<string, boolean>;
}

const BINDING = '.toml';

/** Opens a fleet. If fleet.toml is invalid, refuses with the faults of all files. */
export async function openFleet(
  directory: string,
  account: DirectoryOwner,
  clock: Clock = systemClock(),
): Promise<Outcome<FleetSource>> {
  const bindings = join(directory, 'bindings');
  const reading = (fleet: Fleet, faults: readonly ConfigFault[]): FleetReading => {
    const faulty = faults
      .filter(({ file }) => file.startsWith(`${bindings}/`) && file.endsWith(BINDING))
      .map(({ file }) => basename(file, BINDING));
    const targets = [...new Set([...fleet.bindings.keys(), ...faulty])].toSorted((a, b) => a.localeCompare(b));
    return { fleet, faults, targets, validity: new Map(targets.map((target) => [target, fleet.bindings.has(target)])) };
  };
  const reader = new FleetReader(directory, account, clock);
  const first = await reader.read();
  if (first.fleet === null) {
    const refused = await loadFleet(directory, account);
    return refused.ok ? openFleet(directory, account, clock) : refused; // Somebody corrected it in between.
  }
  let [lastFiles, last] = [first, reading(first.fleet, first.faults)];
  const followers: (() => Promise<void>)[] = [];
  const read = async (about?: string): Promise<FleetReading> => {
    const files = await reader.read(about);
    if (files !== lastFiles) [lastFiles, last] = [files, reading(files.fleet ?? last.fleet, files.faults)];
    for (const follow of followers) await follow();
    return last;
  };
  return ok({
    directory,
    get last() {
      return last;
    },
    read,
    afterRead: (follower) => void followers.push(follower),
    async readFor(target) {
      const current = await read(target);
      const isFleetFileInvalid = current.faults.some(({ file }) => file === join(directory, 'fleet.toml'));
      if (!isFleetFileInvalid && (current.fleet.bindings.has(target) || !current.targets.includes(target)))
        return ok(current);
      const loaded = await loadFleet(directory, account);
      return loaded.ok ? ok(current) : loaded;
    },
  });
}
