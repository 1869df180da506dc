import type { ApiParts } from '../../access/api/deps.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';

export interface PreviewDeps {
  readonly context: DaemonContext;
  readonly drivers: Drivers;
  readonly parts: ApiParts;
}
