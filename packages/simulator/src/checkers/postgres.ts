import { type DatabaseRole, roleName } from '../world/database.ts';
import type { Entry } from '../world/ledger.ts';
import type { TargetShape } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import type { Checked, Judged, Violation } from './types.ts';

/** One target's database, as it is just after an entry of the ledger. */
interface Server {
  readonly world: World;
  readonly shape: TargetShape;
  /** The roles that can log in, or still have a session. */
  readonly writers: Map<string, DatabaseRole & { readonly isOpen: boolean }>;
  row: { readonly epoch: number; readonly activation: string | null };
}

/** A rule receives a target's ledger entries in order. For each entry it returns a violation's text, or `undefined`. */
type Rule = (server: Server) => (entry: Entry) => string | undefined;

/**
 * No write of an earlier holder commits after a grant, or once another role is open. With overlap, a service may go
 * on writing, until the database changes in a way that breaks it.
 */
const fenced: Rule = ({ world, shape, writers }) => {
  // A plan without overlap starts its program behind a gate.
  const isExclusive = (activation: string): boolean => (world.processes.get(activation)?.gate ?? 'none') !== 'none';
  /** Each role that may no longer commit, with a description of the event that fenced it. */
  const fencedBy = new Map<string, string>();
  const fence = (cause: string, isEarlier: (role: DatabaseRole) => boolean): void => {
    for (const [name, role] of writers) if (isEarlier(role)) fencedBy.set(name, cause);
  };
  return (entry) => {
    if (entry.kind === 'row' && entry.activation !== null) {
      const { activation, epoch } = entry;
      fence(`the grant to ${activation}`, (role) =>
        role.kind === 'holder'
          ? role.epoch !== epoch
          : role.of !== activation && [role.of, activation].some(isExclusive),
      );
    }
    if (entry.kind === 'role' && entry.step === 'opened') {
      fence(`the opening of ${roleName(entry.role)}`, ({ of }) => of !== entry.role.of && isExclusive(of));
    }
    if (entry.kind === 'altered' && shape.postgres?.changes === 'breaking') {
      fence(`the migration by ${entry.role.of}`, ({ of }) => of !== entry.role.of);
    }
    if (entry.kind === 'migration' && entry.step === 'ended' && entry.schema !== null && !shape.migration?.tolerated) {
      const { schema } = entry;
      fence(`the migration to ${schema}`, ({ of }) => (world.processes.get(of)?.stateSchema ?? schema) !== schema);
    }

    if (entry.kind !== 'commit') return undefined;
    const name = roleName(entry.role);
    return fencedBy.has(name) ? `${name} committed after ${fencedBy.get(name)}` : undefined;
  };
};

/** An activation is locked out when it is retired, and a migration when its transaction ends. No role opens twice. */
const lockedOut: Rule = ({ writers }) => {
  const seenRoles = new Set<string>();
  const finished = new Set<string>();
  return (entry) => {
    if (entry.kind === 'retired') finished.add(entry.activation);
    else if (entry.kind === 'told-ended' || entry.kind === 'told-admitted')
      finished.add(`${entry.transaction}-migration`);
    else if (entry.kind === 'role') {
      const name = roleName(entry.role);
      if (entry.step === 'opened' && seenRoles.has(name)) return `${name} was opened after its lock`;
      seenRoles.add(name);
    } else return undefined;
    const leftOpen = [...writers.values()].find(({ of }) => finished.has(of));
    return leftOpen && `${roleName(leftOpen)} has ended, and is not locked out`;
  };
};

/**
 * After each of Idunn's commits on the lease row, the only open `holder` role belongs to the activation that the row
 * names. Companions and jobs log in with that role.
 */
const rolesMatchRow: Rule = (server) => (entry) => {
  if (entry.kind !== 'lease-commit') return undefined;
  const { activation, epoch } = server.row;
  const open = [...server.writers.values()].filter(({ kind, isOpen }) => kind === 'holder' && isOpen).map(roleName);
  const expectedRole = activation === null ? '' : roleName({ kind: 'holder', of: activation, epoch });
  return open.join() === expectedRole
    ? undefined
    : `the row names ${activation ?? 'nobody'}, but open are [${open.join()}]`;
};

const ownerStaysOut: Rule = () => (entry) =>
  entry.kind === 'role' && entry.step === 'opened' && entry.role.kind === 'owner' ? 'the owner can log in' : undefined;

/** No migration reaches the live database before its rehearsal has passed. */
const rehearsedFirst: Rule = () => {
  const passed = new Set<string>();
  return (entry) => {
    if (entry.kind === 'rehearsed' && entry.passed) passed.add(entry.release);
    if (entry.kind !== 'migration' || entry.step !== 'began') return undefined;
    const [release = ''] = entry.grant.split(' ');
    return passed.has(release) ? undefined : `${release} ran on the live database before its rehearsal had passed`;
  };
};

/** An automatic restore drops only the writes of the migration, and of a candidate that no client reached. */
const nothingDropped: Rule = ({ shape, writers }) => {
  /** For each backup: the roles that could write when it was taken, and how many later writes it lacks. */
  const backups = new Map<string, { readonly beside: ReadonlySet<string>; lacks: number }>();
  const isWork = ({ kind }: DatabaseRole): boolean => kind === 'holder' || (kind === 'service' && !shape.routed);
  return (entry) => {
    for (const backup of backups.values()) {
      const mustSurvive = entry.kind === 'commit' && (isWork(entry.role) || backup.beside.has(roleName(entry.role)));
      if (mustSurvive || entry.kind === 'acked') backup.lacks += 1;
    }
    if (entry.kind !== 'migration') return undefined;
    if (entry.step === 'backed-up') backups.set(entry.file, { beside: new Set(writers.keys()), lacks: 0 });
    const lostWrites = entry.step === 'put-back' && !entry.asked ? backups.get(entry.file)?.lacks : 0;
    return lostWrites === 0 ? undefined : `a restore that nobody asked for dropped ${lostWrites ?? 'all'} writes`;
  };
};

/** A migration that changes the database has a backup. */
const backedUp: Rule =
  ({ world, shape }) =>
  (entry) => {
    if (entry.kind !== 'altered' || entry.role.kind !== 'migration' || !shape.postgres?.changes) return undefined;
    return world.migrations.get(entry.role.of)?.isBackedUp ? undefined : `${entry.role.of} ran without a backup`;
  };

/** A transaction's migration begins at most once, under whatever grant. */
const runsOnce: Rule = () => {
  const begun = new Set<string>();
  return (entry) => {
    if (entry.kind !== 'migration' || entry.step !== 'began') return undefined;
    const [deployment = ''] = entry.grant.split('-migration');
    if (begun.has(deployment)) return `the migration of ${deployment} ran a second time`;
    begun.add(deployment);
    return undefined;
  };
};

const RULES: readonly (readonly [Checked, Rule])[] = [
  ['P1', fenced],
  ['P2', lockedOut],
  ['P3', rolesMatchRow],
  ['P4', ownerStaysOut],
  ['P5', rehearsedFirst],
  ['P6', nothingDropped],
  ['I6', backedUp],
  ['I6', runsOnce],
];

/** The invariants of each state in PostgreSQL. */
export const postgres = ({ world, shapes }: Pick<Judged, 'world' | 'shapes'>): readonly Violation[] =>
  Object.entries(shapes).flatMap(([target, shape]) => {
    if (shape.postgres === undefined) return [];
    const server: Server = { world, shape, writers: new Map(), row: { epoch: 0, activation: null } };
    const rules = RULES.map(([of, rule]) => ({ of, take: rule(server) }));
    return world.ledger.entries.flatMap((entry) => {
      if ((targetOf(world, entry) ?? target) !== target) return [];
      applyEntry(server, entry);
      return rules.flatMap(({ of, take }) => {
        const detail = take(entry);
        return detail === undefined ? [] : [{ of, atMs: entry.atMs, detail }];
      });
    });
  });

function applyEntry(server: Server, entry: Entry): void {
  if (entry.kind === 'row') server.row = entry;
  if (entry.kind !== 'role') return;
  const { role, step } = entry;
  if (step === 'locked-out') server.writers.delete(roleName(role));
  else server.writers.set(roleName(role), { ...role, isOpen: step === 'opened' });
}

function targetOf(world: World, entry: Entry): string | undefined {
  if (entry.kind === 'row') return entry.store.slice(0, entry.store.indexOf('/'));
  if (entry.kind === 'acked') return world.activations.get(entry.activation)?.target;
  return 'target' in entry ? entry.target : undefined;
}
