import type { Ids } from '@idunn/kernel';
import { type Dice, dice } from '../../seed.ts';
import { VirtualTime } from '../../virtual-time.ts';
import type { BackgroundFaults } from './background-faults.ts';
import { RegionLedger } from './ledger.ts';
import { type MachineWorld, SimulatedMachine } from './machine.ts';
import type { SimulatedServer } from './server.ts';
import { ObjectStore } from './store.ts';

/** The machines of a region, and the bucket between them. */
export class RegionWorld implements MachineWorld {
  readonly time = new VirtualTime();
  readonly dice: Dice;
  /** The one schema that each release opens. */
  readonly schemas = new Map<string, number>();
  /** The releases that add a store to a service that had none. One in PostgreSQL may fail over on silence too. */
  readonly addedStores = new Map<string, 'files' | 'postgres'>();
  readonly ledger: RegionLedger;
  readonly store: ObjectStore;
  readonly machines: readonly SimulatedMachine[];
  readonly ids: Ids = { fresh: (prefix) => `${prefix}-${(this.#ids += 1)}` };
  /** The database server. If it is set, every service keeps its only store there. */
  server: SimulatedServer | null = null;
  /** By service, the server in the region whose data has the service's schema. */
  storeIn: ReadonlyMap<string, string> = new Map();
  backgroundFaults: BackgroundFaults;
  /** The number of active bucket outages. */
  outages = 0;
  /** Called at every crash point that a daemon passes. */
  atPoint: (machine: SimulatedMachine, name: string) => void = () => {};
  #ids = 0;
  #positions = 0;

  constructor(seed: number, members: number, backgroundFaults: BackgroundFaults, trace?: (line: string) => void) {
    this.dice = dice(seed);
    this.backgroundFaults = backgroundFaults;
    this.ledger = new RegionLedger(() => this.time.nowMs, trace);
    this.store = new ObjectStore(this.ledger);
    this.machines = Array.from(
      { length: members },
      (_, index) => new SimulatedMachine(this, index + 1, this.dice.between(0, backgroundFaults.skewMs)),
    );
  }

  reachesBucket(machine: SimulatedMachine): boolean {
    return this.outages === 0 && machine.faults['no-bucket'] === 0;
  }

  /** Positions rise in the order in which uploads were begun. */
  nextPosition(): number {
    this.#positions += 1;
    return this.#positions;
  }
}
