import type { Plan } from '@idunn/release';
import type { decide } from '../decisions/decide.ts';
import type { decideContinuity } from '../decisions/restart/continuity.ts';
import type { EffectKind } from '../decisions/steps/effects.ts';
import type { DeployEvidence, VerdictStatus } from '../decisions/steps/evidence.ts';
import type { GraphEvidence } from '../model/graph-evidence.ts';
import type { EngineOptions, FleetPorts } from '../ports/engine-ports.ts';
import type { TransactionRecord } from '../records/transaction.ts';
import type { EngineEvent } from './api.ts';
import type { DiskWatch } from './incidents/disk-watch.ts';
import type { IncidentTracker } from './incidents/incident-tracker.ts';
import type { Journal } from './journal.ts';
import type { Library } from './library.ts';
import type { ReleaseRegistry } from './life/release-registry.ts';
import type { TakeOffs } from './life/take-offs.ts';
import type { TargetMachines } from './machines/target-machines.ts';
import type { StateQuestions } from './state/state-questions.ts';
import type { TrustQuestions } from './trust/trust-questions.ts';

/** What every actor shares. */
export interface EngineCore {
  readonly ports: FleetPorts;
  readonly journal: Journal;
  readonly library: Library;
  readonly reader: ReaderContext;
  readonly incidents: IncidentTracker;
  /** Without it, no disk is looked at. */
  readonly disks?: DiskWatch;
  readonly stopped: boolean;
  readonly decide: typeof decide;
  readonly decideContinuity: typeof decideContinuity;
  /** Reads other targets for a transaction; `null` if it asks nothing of them. */
  readonly graph?: { evidence(tx: TransactionRecord, plan: Plan | null): Promise<GraphEvidence> | null };
  /** Without it, every build is admitted and has no record. */
  readonly releases?: { readonly book: ReleaseRegistry; readonly takeOffs: TakeOffs };
  /** Without it, every target is on the engine's own machine. */
  readonly machines?: TargetMachines;
  /** Without it, no rule of trust is looked at. */
  readonly trust?: TrustQuestions;
  /** Without it, nothing asks whether a state is the one that its target had. */
  readonly states?: StateQuestions;
  /** Brings the incident about the target's state up to date. */
  lookAtState?(target: string): Promise<void>;
  fresh(): DeployEvidence['fresh'];
  emit(event: EngineEvent): void;
  /** `MachineSilent` is no fault: it is noted, and nobody is told. */
  fault(fault: unknown, target: string): void;
  /** Ports that living activations of the fleet were promised, those of one target left out. */
  readonly takenPorts: (except: string | null) => readonly number[];
  /** Runs an effect. Builds and garbage collection exclude each other, so that no release in use is removed. */
  building<T>(kind: EffectKind, target: string, work: () => Promise<T>): Promise<T>;
  /** A transaction of the target left its queue. */
  concluded(target: string): void;
  /** The target's actor has had a turn. */
  turned?(target: string): void;
  /** The target's files are about to be deleted, as `actor` asked. */
  removing?(target: string, actor: string): void;
}

/** A reading of the target's machine. It throws `MachineSilent` and does not wait for one that is silent. */
export const readOn = <T>({ machines }: EngineCore, target: string, ask: () => Promise<T>): Promise<T> =>
  machines?.of(target)?.read(ask) ?? ask();

/** What reading evidence needs. */
export interface ReaderContext {
  readonly ports: FleetPorts;
  readonly options: EngineOptions;
  readonly journal: Journal;
  readonly linkDown: () => boolean;
  /** What the observer has not judged since its link came up. */
  readonly standing: () => Promise<readonly VerdictStatus[]>;
}
