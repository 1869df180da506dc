import { SERVER_STORE_KINDS } from '@idunn/kernel';
import { z } from 'zod';

/** How many catalogs a state keeps: those of the releases that were rehearsed last. */
export const CATALOG_LIMIT = 100;

const columnSchema = z.object({
  name: z.string(),
  type: z.string(),
  notNull: z.boolean(),
  default: z.string().nullable(),
});
const constraintSchema = z.object({
  name: z.string(),
  kind: z.string(),
  definition: z.string(),
  columns: z.array(z.string()),
});
const tableSchema = z.object({
  name: z.string(),
  kind: z.enum(['table', 'view']),
  columns: z.array(columnSchema),
  /** The table's constraints, including its unique indexes. */
  constraints: z.array(constraintSchema),
});

/** A database's schema, as far as a program depends on it. */
export const catalogSchema = z.object({
  schema: z.enum(SERVER_STORE_KINDS.map((kind) => `idunn.${kind}-catalog/v1` as const)),
  tables: z.array(tableSchema),
  enums: z.array(z.object({ name: z.string(), values: z.array(z.string()) })),
  /** Objects whose changes are only reported. A name includes the kind, as in `index by_name`. */
  others: z.array(z.object({ name: z.string(), digest: z.string() })),
});
export type Catalog = z.infer<typeof catalogSchema>;
export type Table = z.infer<typeof tableSchema>;
export type Column = z.infer<typeof columnSchema>;
export type Constraint = z.infer<typeof constraintSchema>;
