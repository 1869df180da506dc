// An application's data in a database whose driver the caller supplies.
import { join } from 'node:path';
import { absent, type ChangedRows, messageOf, type Outcome, ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import { type AppControl, standing } from './app-control.ts';
import type { AppData } from './app-data.ts';
import { entitled } from './entitled.ts';
import { copyDiscarded, neutralisedLines, withNeutralisingLoad } from './neutralising-load.ts';
import type { PostgresOptions } from './postgres.ts';
import { type Part, part } from './report.ts';
import type { StoreMark } from './watermark.ts';

type MarkQuery = NonNullable<PostgresOptions['watermark']>;
type Statements = NonNullable<PostgresOptions['neutralise']>;

interface Transferred {
  readonly tables: number;
  /** What the copy does not have exactly as its source. */
  readonly warnings: readonly string[];
}

/** One database of a server. Each method throws if it fails. */
export interface ServerDatabase {
  /** Dumps the database as it is at one moment. The watermark is of that moment. */
  dump(file: string, query: MarkQuery | undefined): Promise<Transferred & { readonly watermark: StoreMark | null }>;
  /** `null` if the database does not exist. */
  watermark(query: MarkQuery): Promise<StoreMark | null>;
  /** Loads a dump as the copy, which no client of the database sees. */
  loadBeside(file: string): Promise<Transferred>;
  neutralise(statements: Statements): Promise<readonly ChangedRows[]>;
  /** Throws if a client would block the exchange. */
  checkSessions(): Promise<void>;
  /** Puts the copy in the database's place. */
  exchange(): Promise<void>;
  /** Deletes the copy. */
  discard(): Promise<void>;
}

interface ServerDataOptions {
  readonly description: string;
  readonly standing: AppControl;
  /** The database's name, for messages. */
  readonly database: string;
  readonly open: () => Promise<ServerDatabase>;
  readonly watermark?: MarkQuery;
  readonly neutralise: Statements;
}

/** The name of the dump in a staging directory. */
export const SERVER_DUMP = 'database.sql';

export function serverData(options: ServerDataOptions): AppData {
  const { database, watermark: query, neutralise } = options;
  async function use<T>(work: (server: ServerDatabase) => Promise<T>): Promise<Outcome<T>> {
    try {
      return ok(await work(await options.open()));
    } catch (error) {
      const cause = messageOf(error).replace(/\.$/, '');
      return refused(refusal('data-not-reached', `The database ${database} could not be used: ${cause}.`));
    }
  }
  /** If the server is gone, the next load deletes the copy. */
  const discarding = (outcome: Outcome<never>) => use((server) => server.discard()).then(() => outcome);

  return withNeutralisingLoad({
    describe: () => options.description,
    ...standing(options.standing),

    dump: (_slot, staging) =>
      use(async (server) => {
        const dumped = await server.dump(join(staging, SERVER_DUMP), query);
        return { parts: partsOf(dumped), watermark: dumped.watermark, appMeta: {} };
      }),

    async load({ neutralises, beforeExchange }, clearance, slot, staging, token) {
      const may = entitled(clearance, slot, token);
      if (!may.ok) return may;
      const loaded = await use((server) => server.loadBeside(join(staging, SERVER_DUMP)));
      if (!loaded.ok) return discarding(loaded);
      const changed = neutralises && neutralise.length > 0 ? await use((one) => one.neutralise(neutralise)) : ok([]);
      if (!changed.ok) return discarding(copyDiscarded(slot, changed.refusal));
      const free = await use((server) => server.checkSessions());
      const ready = free.ok ? await beforeExchange(changed.value) : free;
      if (!ready.ok) return discarding(ready);

      const exchanged = await use((server) => server.exchange());
      if (!exchanged.ok) {
        const reason = `${slot.name} may lack its views, triggers and routines. ${exchanged.refusal.reason}`;
        const remedy = 'Remove the cause, and repeat the command.';
        return refused(refusal('ladder-operation-failed', reason, { remedy }));
      }
      const changedRows = changed.value;
      return ok({ parts: partsOf(loaded.value), neutralised: neutralisedLines(changedRows), changedRows });
    },

    async watermark() {
      if (query === undefined) return unknown('no watermark is configured');
      const mark = await use((server) => server.watermark(query));
      if (!mark.ok) return unknown(mark.refusal.reason.replace(/\.$/, ''));
      return mark.value === null ? absent : seen(mark.value);
    },

    async neutraliseAfterLoad() {
      const reason = `The statements for ${database} run only on a copy that is not yet in place.`;
      const remedy = 'Load the copy with loadInto.';
      return neutralise.length === 0 ? ok([]) : refused(refusal('copy-not-neutralised', reason, { remedy }));
    },
  });
}

const partsOf = ({ tables, warnings }: Transferred): readonly Part[] => [
  part.complete('database', tables),
  ...(warnings.length === 0 ? [] : [part.optional(part.skipped('some details', warnings.join(' ')))]),
];
