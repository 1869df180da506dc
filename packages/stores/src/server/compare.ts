import type { Catalog, Column, Constraint, Table } from './catalog.ts';
import { widens } from './widening.ts';

export interface CatalogComparison {
  /** Each change, such as `adds shop_order.coupon`. */
  readonly changes: readonly string[];
  /** Why a build for the earlier schema may fail on the later one, such as `shop_order.note is gone`. */
  readonly breaks: readonly string[];
  /** Why a process that already runs may fail, although its build would work after a restart. */
  readonly breaksRunning: readonly string[];
}

type Difference = readonly [change: string, breaks?: string | false, breaksRunning?: string];

/** Compares two schemas. A renamed table or column counts as dropped and added. */
export function compareCatalogs(before: Omit<Catalog, 'schema'>, after: Omit<Catalog, 'schema'>): CatalogComparison {
  const found = [
    ...match(before.tables, after.tables, {
      dropped: ({ kind, name }) => [`drops the ${kind} ${name}`, `the ${kind} ${name} is gone`],
      added: ({ kind, name }) => [`adds the ${kind} ${name}`],
      kept: (old, next) => [...compareColumns(old, next), ...compareConstraints(old, next)],
    }),
    ...match(before.enums, after.enums, {
      dropped: ({ name }) => [`drops the type ${name}`],
      added: ({ name }) => [`adds the type ${name}`],
      kept: ({ name, values }, next) =>
        match(values.map(quoted), next.values.map(quoted), {
          dropped: (value) => [`drops ${value.name} from the type ${name}`, `the type ${name} has lost ${value.name}`],
          added: (value) => [`adds ${value.name} to the type ${name}`],
          kept: () => [],
        }),
    }),
    ...match(before.others, after.others, {
      dropped: ({ name }) => [`drops the ${name}`],
      added: ({ name }) => [`adds the ${name}`],
      kept: (old, { name, digest }) => (old.digest === digest ? [] : [[`changes the ${name}`]]),
    }),
  ];
  return {
    changes: [...new Set(found.map(([change]) => change))],
    breaks: found.flatMap(([, why]) => why || []),
    breaksRunning: found.flatMap(([, , why]) => why ?? []),
  };
}

const quoted = (value: string): { readonly name: string } => ({ name: `'${value}'` });

interface Cases<T> {
  readonly key?: (one: T) => string;
  dropped(old: T): Difference;
  added(next: T): Difference;
  kept(old: T, next: T): Iterable<Difference>;
}

function* match<T extends { readonly name: string }>(
  before: readonly T[],
  after: readonly T[],
  cases: Cases<T>,
): Iterable<Difference> {
  const byKey = (all: readonly T[]): Map<string, T> => new Map(all.map((one) => [cases.key?.(one) ?? one.name, one]));
  const earlier = byKey(before);
  const later = byKey(after);
  for (const [key, old] of earlier) if (!later.has(key)) yield cases.dropped(old);
  for (const [key, next] of later) {
    const old = earlier.get(key);
    yield* old === undefined ? [cases.added(next)] : cases.kept(old, next);
  }
}

const needsValue = (column: Column): boolean => column.notNull && column.default === null;

function compareColumns(before: Table, after: Table): Iterable<Difference> {
  const named = ({ name }: Column): string => `${after.name}.${name}`;
  return match(before.columns, after.columns, {
    dropped: (old) => [`drops ${named(old)}`, `${named(old)} is gone`],
    added: (next) => [
      `adds ${named(next)}`,
      needsValue(next) && `the new column ${named(next)} is NOT NULL and has no default`,
    ],
    kept: (old, next) => compareColumn(named(next), old, next),
  });
}

function* compareColumn(name: string, old: Column, next: Column): Iterable<Difference> {
  if (old.type !== next.type) {
    const how = `from ${old.type} to ${next.type}`;
    // Even a longer varchar fails a prepared statement that returns it: "cached plan must not change result type".
    yield widens(old.type, next.type)
      ? [`changes ${name} ${how}`, false, `the new type of ${name} fails its prepared statements`]
      : [`changes ${name} ${how}`, `${name} has changed ${how}`];
  }
  if (old.notNull !== next.notNull) {
    yield next.notNull ? [`makes ${name} NOT NULL`, `${name} no longer allows NULL`] : [`allows NULL in ${name}`];
  }
  if (old.default !== next.default) {
    const verb = next.default === null ? 'drops' : 'sets';
    yield [`${verb} the default of ${name}`, needsValue(next) && `${name} is NOT NULL and has lost its default`];
  }
}

/**
 * What a constraint demands. PostgreSQL prints the same one with other casts and parentheses after a dump and load, or
 * once a column is wider. `NOT VALID` makes no difference to a writer.
 */
const demandOf = ({ definition }: Constraint): string =>
  definition.replace(/::(?:character varying|text|bigint|integer)(?:\[\])?|[()]| NOT VALID$/g, '');

function compareConstraints(before: Table, after: Table): Iterable<Difference> {
  const isOld = (column: string): boolean => before.columns.some(({ name }) => name === column);
  return match(before.constraints, after.constraints, {
    key: demandOf,
    dropped: ({ kind, name }) => [`drops the ${kind} ${name}`],
    added: ({ kind, name, columns }) => [
      `adds the ${kind} ${name}`,
      columns.some(isOld) && `${after.name} (${columns.join(', ')}) has the new ${kind} ${name}`,
    ],
    kept: (old, { kind, name }) => (old.name === name ? [] : [[`renames the ${kind} ${old.name} to ${name}`]]),
  });
}
