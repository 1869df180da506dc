import { isSameRun, type Run } from '@idunn/region';
import type { RegionLedger } from './ledger.ts';

/** A machine as the server sees it. Its disk has the stamp under which it last adopted each database. */
interface Client {
  readonly run: Run;
  readonly disk: { readonly adopted: Map<string, number> };
}

interface Database {
  stamp: number;
  /** The run whose roles are open. */
  holder: Run | null;
  /** The number of migrations that the database has had. A fraction means that a migration is unfinished. */
  schema: number;
}

/** A PostgreSQL server that every machine reaches, whatever else it is cut off from. Each method is one commit. */
export class SimulatedServer {
  /** A broken variant turns this off. */
  checksStamps = true;
  readonly #ledger: RegionLedger;
  readonly #fences: boolean;
  readonly #databases = new Map<string, Database>();

  constructor(ledger: RegionLedger, fences = true) {
    this.#fences = fences;
    this.#ledger = ledger;
  }

  databaseOf(service: string): Database {
    const database = this.#databases.get(service) ?? { stamp: 0, holder: null, schema: 0 };
    this.#databases.set(service, database);
    return database;
  }

  /** Gives the row the client's stamp, and locks every role. */
  adopt(client: Client, service: string): boolean {
    const stamp = client.disk.adopted.get(service) ?? 0;
    if (!this.#change(client, service, { stamp, holder: null })) return false;
    this.#ledger.note({ kind: 'adopted', run: client.run, service, stamp });
    return true;
  }

  /** Opens the client's roles, and locks all others. */
  grant(client: Client, service: string): boolean {
    return this.#change(client, service, { holder: client.run });
  }

  migrate(client: Client, service: string, schema: number): void {
    if (this.#change(client, service, { schema })) this.#ledger.note({ kind: 'committed', run: client.run, service });
  }

  write({ run }: Client, service: string): void {
    const isOpen = !this.#fences || isSameRun(this.databaseOf(service).holder, run);
    this.#ledger.note({ kind: isOpen ? 'committed' : 'locked-out', run, service });
  }

  #change({ run, disk }: Client, service: string, change: Partial<Database>): boolean {
    const database = this.databaseOf(service);
    const isSuperseded = this.#fences && this.checksStamps && database.stamp > (disk.adopted.get(service) ?? 0);
    if (isSuperseded) this.#ledger.note({ kind: 'superseded', run, service });
    else Object.assign(database, change);
    return !isSuperseded;
  }
}
