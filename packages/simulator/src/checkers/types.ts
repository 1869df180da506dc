// The types that all checkers share: the finished run that they judge, and the violations that they report.
import type { TransactionResult } from '@idunn/authority';
import type { Scenario } from '../scenario.ts';
import type { Clients } from '../world/clients.ts';
import type { World } from '../world/world.ts';

export type Checked =
  | 'I1'
  | 'I2'
  | 'I3'
  | 'I4'
  | 'I5'
  | 'I6'
  | 'I7'
  | 'I8'
  | 'I9'
  | 'I10'
  | 'I11'
  | 'I12'
  | 'I13'
  | 'I14'
  | 'I15'
  | `${'P' | 'K'}${1 | 2 | 3 | 4 | 5 | 6}`
  | 'R1'
  | 'apart'
  | 'replicas'
  | 'schema'
  | 'batch'
  | 'graph'
  | 'contract'
  | 'ends'
  | 'leftover'
  | 'fault';

export interface Violation {
  readonly of: Checked;
  readonly atMs: number;
  readonly detail: string;
}

export interface Judged {
  readonly world: World;
  readonly clients: ReadonlyMap<string, Clients>;
  readonly ended: boolean;
  readonly results: readonly (TransactionResult | null)[];
  readonly deploys: Scenario['deploys'];
  readonly shapes: Scenario['shapes'];
  readonly scenario: Scenario;
  /** The incidents that are open at the end. */
  readonly incidents: readonly { readonly subject: string; readonly code: string; readonly detail: string }[];
  readonly faults: readonly unknown[];
}
