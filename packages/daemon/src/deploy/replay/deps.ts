import type { MachinePorts } from '@idunn/authority';
import type { Binding } from '@idunn/config';
import type { SampledLogin } from '@idunn/drivers';
import type { Clock, Evidence } from '@idunn/kernel';
import type { RehearsalReport } from '@idunn/schemas';
import type { RouteParts } from '../../access/api/deps.ts';
import type { PageMemory } from './memory.ts';

export interface ReplayDeps extends Pick<RouteParts, 'accessLog'> {
  readonly host: Pick<MachinePorts, 'migration'>;
  /** The binding's `[rehearsal]` settings. They are not part of the plan, so a change applies without a new build. */
  readonly settings: Binding['rehearsal'];
  /** Reads the router's sample of this service's logged-in requests (S1). Absent if the binding asks for none. */
  readonly logins?: (() => Promise<Evidence<readonly SampledLogin[]> | undefined>) | undefined;
  /** See `explicitWaits`. */
  readonly explicit: readonly string[];
  readonly clock: Clock;
  readonly memory?: PageMemory;
  readonly keepReport?: (target: string, transaction: string, report: RehearsalReport) => void;
}
