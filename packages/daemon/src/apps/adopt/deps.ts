import type { EngineApi } from '@idunn/authority';
import type { AdoptionRequest } from '@idunn/client';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import type { Rehearsed } from './rehearsed.ts';

export interface AdoptionDeps {
  readonly context: DaemonContext;
  readonly drivers: Drivers;
  readonly engine: EngineApi;
  readonly rehearsed: Rehearsed;
}

export type RequestOf<Action> = Extract<AdoptionRequest, { action: Action }>;
