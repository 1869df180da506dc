import type { LeaseRow, OwnerClaim } from '@idunn/authority';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { readMarker } from '../server/marker.ts';
import type { StateDatabase } from './access.ts';
import { hasSqlState, literal } from './connection.ts';
import { addressOf } from './url.ts';

/** The SQLSTATEs of a missing table and a missing schema. */
const NO_TABLE = ['42P01', '3F000'];

/** What the server knows of a state, at one moment. */
export interface ServerRow {
  readonly lease: LeaseRow;
  readonly identity: string;
  readonly claim: OwnerClaim | null;
  /** The region's stamp. It is 0 unless a region has moved the service. */
  readonly stamp: number;
  /** Whether a locked role may still have a session. */
  readonly isFencing: boolean;
  /** `replaced`: it lacks the owner or the access list that Idunn gives it. Its OID would change in an upgrade. */
  readonly database: 'present' | 'replaced' | 'missing';
}

/** The stamp of the row `held`, whose table may lack that column. */
const STAMP = "coalesce((to_jsonb(held)->>'stamp')::int, 0)";

const READ_ROW = `
  SELECT json_build_object('stateId', state_id, 'epoch', epoch, 'activation', activation, 'release', release,
      'stateSchema', state_schema, 'nonce', nonce) AS lease,
    identity, claim, ${STAMP} AS stamp,
    EXISTS (SELECT FROM idunn.role WHERE state_id = $1 AND status = 'locked') AS "isFencing",
    CASE WHEN datname IS NULL THEN 'missing'
      WHEN pg_get_userbyid(datdba) = datname AND datacl IS NOT NULL THEN 'present' ELSE 'replaced' END AS database
  FROM idunn.lease held LEFT JOIN pg_database ON datname = $2 WHERE state_id = $1`;

/** Queries Idunn's tables. Returns no rows if Idunn has never used this server. */
export async function queryTables<Row>(
  { session }: StateDatabase,
  text: string,
  values?: readonly unknown[],
): Promise<readonly Row[]> {
  try {
    return await session.query<Row>(text, values);
  } catch (error) {
    if (hasSqlState(error, ...NO_TABLE)) return [];
    throw error;
  }
}

export async function readRow(db: StateDatabase): Promise<ServerRow | null> {
  const [row = null] = await queryTables<ServerRow>(db, READ_ROW, [db.state.stateId, db.name]);
  return row;
}

/** How a change under the row's lock has ended. Only after `done` has anything changed. */
export type RowVerdict = 'done' | 'no-row' | 'differs' | 'spent' | 'foreign' | 'superseded';

/** PL/pgSQL that ends the change with `verdict` if `condition` holds. */
export const stopIf = (condition: string, verdict: RowVerdict): string =>
  `IF ${condition} THEN PERFORM set_config('idunn.verdict', '${verdict}', true); RETURN; END IF;`;

/**
 * Runs PL/pgSQL in one transaction that holds the state's row, as `held` (P3). It is one message, so a daemon that is
 * cut off keeps no lock. It raises no error for a verdict, because the server would log the whole text. A former
 * home of a region changes nothing, whatever it believes (R2).
 */
export async function underRow(db: StateDatabase, ...statements: readonly string[]): Promise<RowVerdict> {
  const block = `DECLARE held idunn.lease; one text; BEGIN
    SELECT * INTO held FROM idunn.lease WHERE state_id = ${literal(db.state.stateId)} FOR UPDATE;
    ${stopIf('NOT FOUND', 'no-row')}
    ${stopIf(await isSuperseded(db), 'superseded')}
    ${statements.join('\n')}
    ${stopIf('true', 'done')}
  END`;
  const text = `DO ${literal(block)}; SELECT current_setting('idunn.verdict') AS verdict`;
  const [answer] = await queryTables<{ verdict: RowVerdict }>(db, text);
  return answer?.verdict ?? 'no-row';
}

/**
 * An SQL condition that a later home has taken the row `held`. A machine without a marker never had the state, so the
 * owner claim judges it.
 */
export async function isSuperseded({ state }: StateDatabase): Promise<string> {
  const marker = await readMarker(state);
  if (!marker.ok) return `${STAMP} > 0`;
  return marker.value === null ? 'false' : `${STAMP} > ${marker.value.stamp ?? 0}`;
}

/** An SQL condition that another fleet has claimed the row `held`. */
export const isForeign = ({ fleet }: StateDatabase): string =>
  `coalesce(held.claim->>'fleet' <> ${literal(fleet)}, false)`;

export const describe = ({ name, admin }: StateDatabase): string => `database ${name} at ${addressOf(admin)}`;

export async function refusalOf(db: StateDatabase, verdict: Exclude<RowVerdict, 'done'>): Promise<Outcome<never>> {
  switch (verdict) {
    case 'no-row':
      return refused(refusal('lease-row-missing', `The ${describe(db)} has no lease row.`));
    case 'differs':
      return refused(refusal('lease-row-unexpected', `The lease of the ${describe(db)} has moved meanwhile.`));
    case 'spent':
      return refused(refusal('activation-spent', `This login to the ${describe(db)} was locked for good.`));
    case 'superseded': {
      const remedy =
        'Run the command on the machine that has the service. If none has it any more, use the database as it is: ' +
        'idunn up SERVICE --new-state';
      const reason = `Another machine of the region has taken over the ${describe(db)}.`;
      return refused(refusal('foreign-claim', reason, { remedy }));
    }
    case 'foreign': {
      const claim = (await readRow(db))?.claim;
      const owner = claim ? `${claim.fleet}/${claim.target}` : 'another fleet';
      return refused(refusal('foreign-claim', `The ${describe(db)} belongs to ${owner}.`));
    }
  }
}
