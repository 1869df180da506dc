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

/** One change, with its reasons for `breaks` and `breaksRunning` of `CatalogComparison`, if it has any. */
type Difference = readonly [change: string, breaks?: string | false, breaksRunning?: string];

/** Compares two schemas. A renamed table or column counts as dropped and added. */
export function compareCatalogs(before: Omit<Catalog, 'schema'>, after: Omit<Catalog, 'schema'>): CatalogComparison {
  const differences = [
    ...diffByKey(before.tables, after.tables, {
      dropped: ({ kind, name }) => [`drops the ${kind} ${name}`, `the ${kind} ${name} is gone`],
      added: ({ kind, name }) => [`adds the ${kind} ${name}`],
      kept: (old, next) => [...compareColumns(old, next), ...compareConstraints(old, next)],
    }),
    ...diffByKey(before.enums, after.enums, {
      dropped: ({ name }) => [`drops the type ${name}`],
      added: ({ name }) => [`adds the type ${name}`],
      kept: ({ name, values }, next) =>
        diffByKey(values.map(quoted), next.values.map(quoted), {
          dropped: (value) => [`drops ${value.name} from the type ${name}`, `the type ${name} has lost ${value.name}`],
          added: (value) => [`adds ${value.name} to the type ${name}`],
          kept: () => [],
        }),
    }),
    ...diffByKey(before.others, after.others, {
      dropped: ({ name }) => [`drops the ${name}`],
      added: ({ name }) => [`adds the ${name}`],
      kept: (old, { name, digest }) => (old.digest === digest ? [] : [[`changes the ${name}`]]),
    }),
  ];
  return {
    changes: [...new Set(differences.map(([change]) => change))],
    breaks: differences.flatMap(([, why]) => why || []),
    breaksRunning: differences.flatMap(([, , why]) => why ?? []),
  };
}

const quoted = (value: string): { readonly name: string } => ({ name: `'${value}'` });

interface Cases<T> {
  readonly key?: (item: T) => string;
  dropped(old: T): Difference;
  added(next: T): Difference;
  kept(old: T, next: T): Iterable<Difference>;
}

function* diffByKey<T extends { readonly name: string }>(
  before: readonly T[],
  after: readonly T[],
  cases: Cases<T>,
): Iterable<Difference> {
  const byKey = (items: readonly T[]): Map<string, T> =>
    new Map(items.map((item) => [cases.key?.(item) ?? item.name, item]));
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
  const fullName = ({ name }: Column): string => `${after.name}.${name}`;
  return diffByKey(before.columns, after.columns, {
    dropped: (old) => [`drops ${fullName(old)}`, `${fullName(old)} is gone`],
    added: (next) => [
      `adds ${fullName(next)}`,
      needsValue(next) && `the new column ${fullName(next)} is NOT NULL and has no default`,
    ],
    kept: (old, next) => compareColumn(fullName(next), old, next),
  });
}

function* compareColumn(name: string, old: Column, next: Column): Iterable<Difference> {
  if (old.type !== next.type) {
    const typeChange = `from ${old.type} to ${next.type}`;
    // Even a longer varchar fails a prepared statement that returns it: "cached plan must not change result type".
    yield widens(old.type, next.type)
      ? [`changes ${name} ${typeChange}`, false, `the new type of ${name} fails its prepared statements`]
      : [`changes ${name} ${typeChange}`, `${name} has changed ${typeChange}`];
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
 * A constraint's definition in a form that can be compared. Casts and parentheses are removed, because PostgreSQL
 * prints other ones after a dump and load, or once a column is wider. `NOT VALID` makes no difference to a writer.
 */
const normalDefinition = ({ definition }: Constraint): string =>
  definition.replace(/::(?:character varying|text|bigint|integer)(?:\[\])?|[()]| NOT VALID$/g, '');

function compareConstraints(before: Table, after: Table): Iterable<Difference> {
  const isOld = (column: string): boolean => before.columns.some(({ name }) => name === column);
  return diffByKey(before.constraints, after.constraints, {
    key: normalDefinition,
    dropped: ({ kind, name }) => [`drops the ${kind} ${name}`],
    added: ({ kind, name, columns }) => [
      `adds the ${kind} ${name}`,
      columns.some(isOld) && `${after.name} (${columns.join(', ')}) has the new ${kind} ${name}`,
    ],
    kept: (old, { kind, name }) => (old.name === name ? [] : [[`renames the ${kind} ${old.name} to ${name}`]]),
  });
}
