import type { ServiceSettings } from '@idunn/client';
import type { Binding, BindingDocument } from '@idunn/config';
import type { TableKeys } from './keys.ts';

type Limits = ServiceSettings['limits'];

/** How one kind of service keeps its limits and its health path in the binding. */
export interface RuntimeSettings {
  /** The saved limits. `containers` are those of the last plan. */
  limitsOf(binding: Binding, containers: readonly string[]): Limits;
  hasLimits(binding: Binding): boolean;
  /** The table and the keys that hold these limits. */
  limitKeys(limits: Readonly<Limits>): readonly [table: string, keys: TableKeys];
  /** Adds to the notes on saved limits what applies without a limit. */
  withUnlimited(notes: readonly string[]): string[];
  /** The remedy for a service without a memory limit. */
  howToLimit(target: string): string;
  healthPathOf(binding: Binding): string | undefined;
  /** The binding's text with this path. `null` returns to the default check. */
  withHealthPath(bound: BindingDocument, path: string | null): string;
  /** Says what is checked without a health path. */
  readonly defaultCheck: string;
  /** The statuses with which a health path passes. */
  readonly goodStatuses: string;
  /** What the containers may reach on the machine; `null` if the service has no such list. */
  grantsOf(binding: Binding): ServiceSettings['grants'];
}
