import type { ApiParts } from '../api/deps.ts';
import type { DaemonContext } from '../context.ts';
import type { Drivers } from '../drivers.ts';

export interface PreviewDeps {
  readonly context: DaemonContext;
  readonly drivers: Drivers;
  readonly parts: ApiParts;
}
