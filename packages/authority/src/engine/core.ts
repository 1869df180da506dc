import type { Plan } from '@idunn/config';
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
import type { TargetMachines } from './machines/target-machines.ts';
import type { ForcedStops } from './revocation/forced-stops.ts';
import type { ReleaseRegistry } from './revocation/release-registry.ts';
import type { StateQuestions } from './state/state-questions.ts';
import type { TrustQuestions } from './trust/trust-questions.ts';

/** The dependencies that all actors share. */
export interface EngineCore {
  readonly ports: FleetPorts;
  readonly journal: Journal;
  readonly library: Library;
  readonly reader: ReaderContext;
  readonly incidents: IncidentTracker;
  /** If absent, disks are not checked. */
  readonly disks?: DiskWatch;
  readonly stopped: boolean;
  readonly decide: typeof decide;
  readonly decideContinuity: typeof decideContinuity;
  /** Reads other targets for a transaction; `null` if it needs nothing from them. */
  readonly graph?: { evidence(tx: TransactionRecord, plan: Plan | null): Promise<GraphEvidence> | null };
  /** If omitted, every build is admitted and has no record. */
  readonly releases?: { readonly registry: ReleaseRegistry; readonly forcedStops: ForcedStops };
  /** If omitted, every target is on the engine's own machine. */
  readonly machines?: TargetMachines;
  /** If absent, trust rules are not checked. */
  readonly trust?: TrustQuestions;
  /** If absent, nothing checks that a state is the target's known state. */
  readonly states?: StateQuestions;
  /** Brings the incident about the target's state up to date. */
  lookAtState?(target: string): Promise<void>;
  fresh(): DeployEvidence['fresh'];
  emit(event: EngineEvent): void;
  /** Reports a fault. `MachineSilent` is not one: it is noted but not reported. */
  fault(fault: unknown, target: string): void;
  /** Ports reserved for the fleet's live activations, except those of the target `except`. */
  readonly takenPorts: (except: string | null) => readonly number[];
  /** Runs an effect. Builds and garbage collection exclude each other, so that no release in use is removed. */
  building<T>(kind: EffectKind, target: string, work: () => Promise<T>): Promise<T>;
  /** A transaction of the target left its queue. */
  concluded(target: string): void;
  /** The target's actor has had a turn. */
  turned?(target: string): void;
  jobsChanged?(target: string): void;
  runningJobs?(target: string): NonNullable<DeployEvidence['runningJobs']>;
  /** Called before the target's files are deleted at the request of `actor`. */
  removing?(target: string, actor: string): void;
}

/** Reads from the target's machine. If the machine is silent, throws `MachineSilent` without waiting. */
export const readOn = <T>({ machines }: EngineCore, target: string, ask: () => Promise<T>): Promise<T> =>
  machines?.of(target)?.read(ask) ?? ask();

/** The dependencies for reading evidence. */
export interface ReaderContext {
  readonly ports: FleetPorts;
  readonly options: EngineOptions;
  readonly journal: Journal;
  readonly linkDown: () => boolean;
  /** The incarnations that the observer has not judged since it connected. */
  readonly standing: () => Promise<readonly VerdictStatus[]>;
}
