import type { Socket } from 'node:net';
import type { EngineApi, GraphPort, Requester, TargetView } from '@idunn/authority';
import type {
  AdoptionRequest,
  AnyPlanAnswer,
  AuthorizationAnswer,
  Authorizations,
  BackupAnswer,
  BackupRequest,
  Backups,
  BackupTrial,
  BuildAnswer,
  ChangeVariablesRequest,
  DeepReadonly,
  DeploymentWatch,
  DoctorCheck,
  DossierAnswer,
  ExportedBuild,
  FleetAnswer,
  ImportedService,
  ImportServiceRequest,
  Incidents,
  KeyAnswer,
  Keys,
  LadderAnswer,
  ObservedPorts,
  Offsite,
  OffsiteInitRequest,
  OpenedBackup,
  PlanAnswer,
  PlannedPolicy,
  PossibleLoss,
  PostgresCheck,
  Releases,
  RootAllowed,
  SecretChanges,
  SecretKeyRotated,
  SecretList,
  SetSecretsRequest,
  TargetStatus,
  VariableChanges,
  VariableList,
  Verify,
  Version,
} from '@idunn/client';
import type { AnyPlan, BuildChoices, Plan, SealedRelease, StaticPlan } from '@idunn/config';
import type { AccessChoice, AccessRecord, LogReader } from '@idunn/drivers';
import type { Clock, HistoryEntry, Outcome, Timers } from '@idunn/kernel';
import type { FirewallNote, UploadedArtifact } from '@idunn/release';
import type { OpenAdoptions } from '../../apps/adopt/open.ts';
import type { CertificateParts } from '../../apps/certificates/wiring.ts';
import type { ExecService } from '../../apps/exec/service.ts';
import type { DraftDeps } from '../../apps/new-service/draft.ts';
import type { Previews } from '../../apps/previews/api.ts';
import type { RouteSettingsKeeper } from '../../apps/routes/settings.ts';
import type { Checkpoints } from '../../apps/settings/checkpoints.ts';
import type { SleepParts } from '../../apps/sleep/api.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import type { TrialOrder } from '../../data/backups/trials.ts';
import type { StoredMarker } from '../../data/offsite/markers.ts';
import type { Forge } from '../../deploy/forge/forge.ts';
import type { GraphViews } from '../../deploy/graph/view.ts';
import type { Looks } from '../../deploy/look/looks.ts';
import type { Poller } from '../../deploy/polling/poller.ts';
import type { PackageTransfers } from '../../deploy/registry/transfers.ts';
import type { ChangeStop } from '../../deploy/stops.ts';
import type { TryTarget } from '../../deploy/try/try-target.ts';
import type { WhyUntried } from '../../deploy/try/untried.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import type { MoveParts } from '../../hosts/move/api.ts';
import type { RegionParts } from '../../hosts/region/slot.ts';
import type { DeploymentLogs } from '../../monitoring/logs/deployment-logs.ts';
import type { Sampler } from '../../monitoring/usage/sampler.ts';
import type { TagFollower } from '../../projects/followed-tags/follower.ts';
import type { ReadProject } from '../../projects/status.ts';
import type { EndingParts } from './ending-deps.ts';
import type { MachineParts } from './machine-routes.ts';
import type { PushParts } from './push-routes.ts';
import type { ApiReply } from './serve.ts';

export interface BackupParts {
  take(request: BackupRequest, by: Requester, signal: AbortSignal): Promise<Outcome<BackupAnswer>>;
  try(order: TrialOrder, signal: AbortSignal): Promise<Outcome<BackupTrial>>;
  /** Keeps a loaded copy until `use` has ended. */
  open(
    order: TrialOrder,
    signal: AbortSignal,
    use: (opened: OpenedBackup, signal: AbortSignal) => Promise<void>,
  ): Promise<Outcome<unknown>>;
  trialOf(target: string): BackupTrial | undefined;
  /** Checks a file's digests, and that it fits the target. */
  check(target: string, file: string, signal: AbortSignal): Promise<Outcome<BackupAnswer>>;
  list(target: string): Promise<Outcome<Backups>>;
}

export interface OffsiteParts {
  isRestoredElsewhere(target: string): boolean;
  possibleLoss(target: string): PossibleLoss | undefined;
  importService(request: ImportServiceRequest, by: Requester): Promise<Outcome<ImportedService>>;
  list(): Promise<Outcome<Offsite>>;
  init(request: OffsiteInitRequest): Promise<Outcome<Offsite>>;
  /** Takes and uploads backups now. Without a signal, only the daemon's stop cancels that. */
  backUp(by: Requester, signal?: AbortSignal): Promise<Outcome<Offsite>>;
}

export interface SecretParts {
  /** The admitted targets that start with a stored secret of this one. */
  dependents?(target: string): Promise<readonly string[]>;
  list(target: string | undefined): Promise<SecretList>;
  set(target: string, request: SetSecretsRequest, by: Requester): Promise<Outcome<SecretChanges>>;
  remove(target: string, name: string, by: Requester): Promise<Outcome<SecretChanges>>;
  rotateKey(by: Requester): Promise<Outcome<SecretKeyRotated>>;
}

export interface VariableParts {
  list(target: string, isSession?: boolean): Promise<Outcome<VariableList>>;
  /** Refuses the secrets that a session of the page may not change. */
  checkSessionSecrets(target: string, names: readonly string[]): Promise<Outcome<unknown>>;
  /** Refuses the secrets that are copies of shared variables. */
  whyCopyNotSet(target: string, names: readonly string[]): Outcome<never> | null;
  change(
    target: string,
    request: ChangeVariablesRequest,
    by: Requester,
    isSession?: boolean,
  ): Promise<Outcome<VariableChanges>>;
  /** Turns the variables of a binding that look secret into stored secrets. It deploys nothing. */
  encryptPasswords(target: string): Promise<Outcome<unknown>>;
  allowRoot(target: string, by: Requester): Promise<Outcome<RootAllowed>>;
}

export interface RouteParts extends Pick<RouteSettingsKeeper, 'maintenanceOf' | 'setMaintenance'> {
  accessLog(
    target: string,
    choice: AccessChoice,
    signal: AbortSignal,
  ): Promise<Outcome<AsyncIterable<readonly AccessRecord[] | 'end'>>>;
}

/** The dependencies of the API's routes. Tests supply fakes. */
export interface ApiParts {
  readonly drafting?: Omit<DraftDeps, 'isKnown' | 'unproven'> & { readonly drivers: Drivers };
  /** Says that a service was restored on another machine. */
  markerOf?(target: string): StoredMarker | undefined;
  /** Identifies the caller on this connection, and how that was proven. */
  requester(socket: Socket): Promise<string>;
  readonly engine: EngineApi;
  readonly clock: Clock;
  readonly timers: Timers;
  /** True if the last reading of `fleet.toml` had `progress = "stages"`. */
  readonly printsStages?: () => boolean;
  /** The settings for batches, from the last reading of `fleet.toml`. */
  batchSettings(): { readonly parallel?: number; readonly latenessMs?: number };
  /** By target: the user of its admitted process, unless that is the daemon's user. */
  runsAs(views: readonly TargetView[]): Promise<Readonly<Record<string, NonNullable<TargetStatus['runsAs']>>>>;
  isImage?(target: string): boolean;
  /** Whether the target's binding has `[region]`. */
  isRegional?(target: string): boolean;
  /** The first line of a commit's message, if it is known. */
  subjectOf?(target: string, commit: string): string | undefined;
  /** How a target relates to other services, from the last reading of the bindings. */
  appOf?(
    target: string,
  ): Pick<
    TargetStatus,
    | 'partOf'
    | 'parts'
    | 'isShared'
    | 'server'
    | 'previewOf'
    | 'stagingOf'
    | 'promotesTo'
    | 'guardsProduction'
    | 'allowsPreviews'
    | 'hasNoRepository'
  >;
  /** The parts that a role for this app covers now. */
  readonly coveredParts?: ((app: string) => readonly string[]) | undefined;
  version(): Promise<Version>;
  /** Reloads the fleet's files. Naming one target in `about` is cheaper, and still returns the whole fleet. */
  fleet(about?: string): Promise<Outcome<FleetAnswer>>;
  plan(target: string, ref: string | null, signal: AbortSignal, choices?: BuildChoices): Promise<Outcome<AnyPlan>>;
  readonly whyUntried?: WhyUntried;
  /** Keeps a prebuilt artifact, if the target's binding admits uploads. */
  keepUpload(
    target: string,
    content: AsyncIterable<Buffer>,
    announcedBytes: number,
  ): Promise<Outcome<UploadedArtifact>>;
  rollbackPlan(target: string, to: string | null, signal: AbortSignal): Promise<Outcome<AnyPlan>>;
  /** The plan with its difference from the admitted one, if there is one. */
  compared(plan: AnyPlan): Promise<DeepReadonly<AnyPlanAnswer>>;
  /** What a deployment of the plan would do to the state now; `null` for a plan without `transition`. */
  stateChange(plan: AnyPlan): Promise<DeepReadonly<NonNullable<PlanAnswer['stateChange']>> | null>;
  /** The waits that follow from the plan and the current binding; `null` for a static release. */
  waitsOf?(plan: AnyPlan): NonNullable<PlanAnswer['waits']> | null;
  /** The next times of the plan's jobs, and of the backups in the current binding. */
  upcomingOf?(plan: AnyPlan): NonNullable<PlanAnswer['upcoming']>;
  warningsOf?(plan: AnyPlan): string[];
  /** The policy that would apply to a deployment of the plan now. */
  policyOf?(plan: AnyPlan): Promise<DeepReadonly<PlannedPolicy> | null>;
  /** The plan of a static release that is retained. */
  sitePlan(target: string, release: string): Promise<StaticPlan | null>;
  releases(target: string, signal: AbortSignal): Promise<DeepReadonly<Releases>>;
  /** The admitted plan if the target's binding has changed since, and otherwise `null`. */
  outdatedPlan(target: string): Promise<Plan | null>;
  release(digest: string): Promise<Outcome<SealedRelease>>;
  /** The records of an incarnation, looked up by its key or its release. */
  dossier(
    of: { readonly incarnation: string } | { readonly release: string },
  ): Promise<DeepReadonly<DossierAnswer> | null>;
  verify(target: string, options: { readonly source: boolean }, signal: AbortSignal): Promise<Outcome<Verify>>;
  /** Finds what an id that begins with these digits refers to. See `subjectsOf` in `ids.ts`. */
  subjectsOf?(digits: string): Promise<readonly string[]>;
  lastRemoval?(target: string): Promise<HistoryEntry | null>;
  history(
    options: { subject?: string; limit: number; before?: number },
    only?: readonly string[],
  ): Promise<readonly HistoryEntry[]>;
  /** The open incidents of one subject or of the fleet. `all` includes the closed ones. */
  incidents(options: { subject?: string; all: boolean }): Promise<Incidents['incidents']>;
  readonly backups: BackupParts;
  readonly offsite?: OffsiteParts;
  readonly certificates: CertificateParts;
  readonly adopt?: (
    request: AdoptionRequest,
    by: Requester,
    signal: AbortSignal,
  ) => Promise<Outcome<ApiReply<'adopt'>>>;
  readonly adoptions?: Pick<OpenAdoptions, 'admit' | 'look' | 'doctor'>;
  /** `follow` notes that a client follows a transaction, until the returned function is called. */
  readonly watching?: {
    statusOf(target: string): DeploymentWatch | undefined;
    /** Rises whenever a watch reports the cause of an incident. */
    verdictCount?(): number;
    follow(transaction: string): () => void;
  };
  readonly sleep: SleepParts;
  readonly tags?: Pick<TagFollower, 'statusOf' | 'look'>;
  readonly polling?: Pick<Poller, 'statusOf' | 'look'>;
  readonly forge?: Forge;
  previews?(): Promise<Previews>;
  readonly moves?: MoveParts;
  readonly looks?: Looks;
  readonly deploymentLogs?: Pick<DeploymentLogs, 'read' | 'reportOf'>;
  readonly usage: Pick<Sampler, 'history' | 'lastHour' | 'symptomOf'> & Partial<Pick<Sampler, 'machines'>>;
  readonly projectOf?: ReadProject;
  observePorts?(target: string, signal: AbortSignal): Promise<Outcome<ObservedPorts>>;
  firewall?(target: string): Promise<readonly FirewallNote[]>;
  writes?(
    target: string,
    activation?: string,
  ): Promise<readonly { readonly detail: string; readonly remedy: string }[]>;
  readonly region?: RegionParts;
  readonly machines?: MachineParts;
  hasLadder?(): boolean;
  ladder(): Promise<Outcome<LadderAnswer>>;
  readonly logs: LogReader;
  readonly revisionOfLaunch?: (activation: string) => Promise<string | undefined>;
  readonly lastServedPlan?: (target: string) => Promise<Plan | undefined>;
  readonly changeStop: ChangeStop;
  readonly execs: ExecService;
  readonly secrets: SecretParts;
  readonly variables: VariableParts;
  readonly checkpoints?: Pick<Checkpoints, 'open' | 'during' | 'tie' | 'close'>;
  readonly domains: { readonly context: DaemonContext; readonly hosts: Hosts };
  readonly routes: RouteParts;
  readonly pushes: PushParts;
  readonly graph: GraphPort;
  readonly graphViews?: GraphViews;
  readonly ending: EndingParts;
  /** The attendant's latest probe results by target. `only` restricts the targets. */
  attended(only?: readonly string[]): Promise<Readonly<Record<string, TargetStatus['attended']>>>;
  postgres(target: string): Promise<Outcome<PostgresCheck>>;
  doctor(): Promise<readonly DoctorCheck[]>;
  keys(): Promise<Omit<Keys, 'schema'>>;
  createKey(target: string): Promise<Outcome<KeyAnswer>>;
  /** Creates the signing key that the target's next deployment will use. */
  rotateKey(target: string, requester: Requester): Promise<Outcome<KeyAnswer>>;
  authorizations(target: string): Promise<Outcome<Authorizations>>;
  authorize(target: string, envelope: unknown, requester: Requester): Promise<Outcome<AuthorizationAnswer>>;
  /** The accepted authorization with this digest. `null` unless it is among some target's newest. */
  authorization(digest: string): Promise<AuthorizationAnswer | null>;
  /** Describes a build that was sealed here or imported. */
  build(build: string): Promise<Outcome<BuildAnswer>>;
  /** Exports a build that was sealed here, for another fleet. */
  exportBuild(build: string): Promise<Outcome<ExportedBuild>>;
  /** Imports a build that was exported by a builder which the target's binding trusts. */
  takeBuild(target: string, directory: string): Promise<Outcome<BuildAnswer>>;
  readonly try: TryTarget;
  readonly transferPackage: PackageTransfers;
  /** The requests of each target, as this machine's router has counted them. Empty if it does not answer. */
  requestCounts(): Promise<Record<string, number>>;
  /** Prometheus text. */
  metrics(): Promise<string>;
  /** Counts a request that was refused. */
  readonly noteRefusal?: (code: string) => void;
}
