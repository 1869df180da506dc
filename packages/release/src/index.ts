export type { ObservedPage, ObservedRun, ObservedWrite, TrialObservation, TryRequest } from '@idunn/schemas';
export { accountOf, groupOf, loginOf, uidOf } from './adapters/accounts.ts';
export { artifactDifference, copyOne } from './adapters/artifact-files.ts';
export { atOnce, FILES_AT_ONCE } from './adapters/at-once.ts';
export { readPolicyText, rewriteBinding, writePolicyText } from './adapters/binding-file.ts';
export { createDigestMemo, type DigestMemo } from './adapters/digest-memo.ts';
export {
  absentAsNull,
  namesIfDirectory,
  removeTree as removeOwnTree,
  syncPath,
  writeDurably,
  writeSmall,
} from './adapters/files.ts';
export { type FleetRead, FleetReader, loadFleet, readFleet, readPolicy } from './adapters/fleet-loader.ts';
export { giveWay, SMALL_FILE_BYTES } from './adapters/give-way.ts';
export { createHost } from './adapters/host.ts';
export { INSTALLED_ORIGIN } from './adapters/installed-source.ts';
export { PUBLIC_PORTS, pinnedTo, type Resolver, reachOf, SYSTEM_RESOLVER } from './adapters/public-addresses.ts';
export { withAllFiles } from './adapters/release-record.ts';
export { releaseDirectory } from './adapters/release-store.ts';
export { foldersInRoots, followLink, inRoot, makeFolder, makeLink } from './adapters/root-links.ts';
export { createRoots } from './adapters/roots.ts';
export { verifiedTreeDigest } from './adapters/stages.ts';
export { objectId, type TreeShape, treeIdOf } from './adapters/tree-id.ts';
export { prepareTree } from './adapters/windows-tree.ts';
export type { AuditCheck } from './audit/check.ts';
export { auditInThread } from './audit/in-thread.ts';
export type { AuditRequest } from './audit/request.ts';
export { verifyAuthorization } from './authorization/frozen.ts';
export { AUTHORIZATION_KIND } from './authorization/record.ts';
export {
  type AcceptedAuthorization,
  type AuthorizationStore,
  type Authorized,
  createAuthorizationStore,
} from './authorization/store.ts';
export { packArchive } from './carry/archive.ts';
export {
  type BuildShelf,
  type BuildShelfOptions,
  type CarriedBuilds,
  createBuildShelf,
  type TakenBuild,
} from './carry/build-store.ts';
export type { ImageBytes, OutgoingImage } from './carry/images.ts';
export type { ReleaseMover } from './carry/mover.ts';
export { rebased, rebasedPlan, rebasedText } from './carry/rebase.ts';
export { type BuildExport, openBuildExport } from './carry/statement.ts';
export { packExport, takeArrivedExport, withArrivedRelease } from './carry/transfer.ts';
export { whyNotReplanned } from './compatibility/replan.ts';
export { createCompiledCache } from './compiled/cache.ts';
export { createContractChecker } from './contracts/checker.ts';
export { type ContractChange, contractChanges, pairOf } from './contracts/documents.ts';
export { createWorkbench } from './contracts/workbench.ts';
export { type ImageFacts, imageFactsOf } from './generated/image-facts.ts';
export { wrongArchitecture } from './package/architecture.ts';
export { heldPackage, type PackageDocuments } from './package/held.ts';
export {
  descriptorOf,
  jsonOf,
  OCI_MANIFEST,
  type OciDescriptor,
  ociManifest,
  PACKAGE_LIMITS,
} from './package/manifest.ts';
export { packRelease } from './package/pack.ts';
export type { OpenedPackage, PackageSource } from './package/source.ts';
export { pushPackage, type TransferProgress } from './package/transfer.ts';
export type * from './ports/contract-port.ts';
export type * from './ports/host-port.ts';
export type * from './ports/image-port.ts';
export type * from './ports/input-port.ts';
export type * from './ports/project-port.ts';
export type * from './ports/registry-port.ts';
export type * from './ports/release-port.ts';
export type * from './ports/runner-port.ts';
export type * from './ports/source-port.ts';
export type * from './ports/stage-port.ts';
export type { ProvidedTools, ToolOrder, ToolProvider } from './ports/tool-port.ts';
export { loadUntar } from './prebuilt/files.ts';
export { forgetUploads, keepUpload, storeUpload, type UploadedArtifact, uploadedFile } from './prebuilt/uploads.ts';
export { projectOrder } from './project/order.ts';
export { hostsOverlap, usedAddresses } from './project/ports.ts';
export { bypassQuestions, publicUdpRanges, routedPublications } from './project/published-ports.ts';
export {
  type BuildObservations,
  builderIdOf,
  IN_TOTO_PAYLOAD_TYPE,
  provenanceStatement,
  signedProvenance,
} from './seal/provenance.ts';
export { readReleaseRecord, sealedReleaseSchema } from './seal/record.ts';
export { buildDigest, isIntactRecord, releaseDigest, sealedProgram, sealRelease } from './seal/seal.ts';
export { buildDirectories } from './service/build-directories.ts';
export { checkDraft, type DraftAnswer, type DraftFile } from './service/draft.ts';
export { routeQuestions } from './service/exposure.ts';
export type { InstalledTarget } from './service/installed-target.ts';
export { hostInterpreters } from './service/interpreters.ts';
export {
  createLocalReleaseService,
  type LocalReleaseOptions,
  loadReleaseMover,
  localPackages,
  stagesDirectory,
} from './service/local.ts';
export type { ReleaseServicePorts } from './service/ports.ts';
export { removeBuilds } from './service/remove-target.ts';
export { createReleaseService, onlyService } from './service/service.ts';
export { whyStagingAsks } from './service/staging-network.ts';
export { createLanes, orDiskRefusal } from './service/work.ts';
export { accessTo, type OriginAccess, TOKEN_USER } from './source/access.ts';
export { staysInside } from './source/links.ts';
export { sourceRequest } from './source/selection.ts';
export { type StagePaths, stageId, stagePaths, targetOf } from './source/stage-paths.ts';
export { openMirrors } from './tools/mirrors.ts';
export { provideRestic } from './tools/restic.ts';
export { toolsDirectory } from './tools/store.ts';
export { makeReferrers, readSbomFile } from './trust/attestation.ts';
export type { NamedTrust, PackageEvidence, PackageReferrer, TrustFacts } from './trust/facts.ts';
export { createTrustJudge } from './trust/installed.ts';
export { judgePackage } from './trust/judge.ts';

// Aliases that keep previously released names working.

export {
  type AuthorizationStore as AuthorizationBook,
  createAuthorizationStore as createAuthorizationBook,
} from './authorization/store.ts';
export type { DraftFile as Draft } from './service/draft.ts';

// These names moved to `@idunn/config`. They are still exported here, because earlier releases had them here.

export {
  type AcmeAuthority,
  type AgentFile,
  type AgentPower,
  type AnyPlan,
  type ArtifactFile,
  type ArtifactSpec,
  type AttendedHealth,
  addressName,
  addressOf,
  awaitsCarriedBuild,
  type Bar,
  type Binding,
  type BindingDocument,
  type BoundVariable,
  type BroughtArtifact,
  type BubblewrapGrant,
  type BucketAccess,
  type BuildChoices,
  boundPostgres,
  boundSecrets,
  buildsInContainers,
  type ClusterSettings,
  type CommandSecret,
  type Companion,
  type CompiledFile,
  type ConfigFault,
  type ConfigFault as Fault,
  type ConfigLocation,
  type ConfigLocation as Place,
  type ConfinedGrant,
  type ContainerContract,
  type ContainerGrant,
  type ContinuityContract,
  carriesLogin,
  companionLaunch,
  compileAnyPlan,
  compilePlan,
  compileRoute,
  contradicts,
  DEFAULT_COPY_LIMIT_BYTES,
  type DEPENDENCY_KINDS,
  type Declaration,
  type Directories,
  type DirectoryOwner,
  type DirectoryOwner as Account,
  type DockerfileBuild,
  type DockerfileGrant,
  driverNamesOf,
  dueTime,
  type EmbeddedHealth,
  type ExternalProbe,
  errorPagesIn,
  explicitWaits,
  FALLBACK_RECIPE,
  FEATURES,
  type Feature,
  type FileSecret,
  type Fleet,
  type FleetDocument,
  type FrozenAuthorization,
  faultsOf,
  featuresOfPlan,
  type fixedAt,
  fleetOn,
  foldedName,
  type Gitlink,
  type GraphContract,
  type HaproxyContract,
  type HaproxySettings,
  type HealthContract,
  type HostFacts,
  type HostInterpreter,
  type HostNativeGrant,
  type HostQuestions,
  haproxyOf,
  hasCertificateIssuer,
  hasDynamicUser,
  hasOwnUser,
  holdMsFor,
  holdRequestsFor,
  hostKeyOf,
  hostQuestions,
  type ImageProgram,
  inLocalContainer,
  isAlwaysGiven,
  isClusterBinding,
  isLoopback,
  isNginxPath,
  isSameServer,
  isStaticBinding,
  isStaticPlan,
  joinedNames,
  type KubernetesContract,
  type LaunchContract,
  type LaunchPart,
  type LaunchProgram,
  type LaunchValue,
  type Lineage,
  type ListenAddress,
  LONG_HOLD_MS,
  LONGEST_HOLD_MS,
  type LongList,
  loginVariables,
  longestHoldMs,
  longestSettleMs,
  type MachineManager,
  type MachinesSettings,
  type ManagerContract,
  type MovableRoute,
  machineName,
  machineOfFiles,
  migrationRuns,
  type NamedGroup,
  type NamedPolicy,
  type NamedUser,
  type NetworkProfile,
  NGINX_DEFAULTS,
  type NginxContract,
  type NginxSettings,
  type NomadContract,
  type NomadSettings,
  type NotifierFile,
  namesPath,
  nextTime,
  nodeOf,
  nomadSettingsOf,
  type ObjectFormat,
  type OffsiteSettings,
  type OpenDependency,
  type OWN_NODE,
  offsiteSettings,
  type PackageContract,
  type PageSettings,
  type PassRules,
  type PhaseDeadlines,
  type PinnedInput,
  PLACES,
  type Plan,
  type PlanChange,
  type PlanInputs,
  type PlannedCapability,
  type PlannedCapability as Capability,
  type PlannedContract,
  type PlannedDependency,
  type PlannedJob,
  type PlannedMigration,
  type PlannedStep,
  type PlannedStep as Step,
  type PlanParts,
  type Policy,
  type PolicyDocument,
  type PostgresStore,
  PREBUILT_LIMIT_BYTES,
  PROTECTIONS,
  type PrebuiltArtifact,
  type PrebuiltContract,
  type Probe,
  type Protection,
  type ProxyContract,
  PUSHED_ORIGIN,
  PUSHED_REF,
  packagedOf,
  parseAgentFile,
  parseBinding,
  parseFleet,
  parseOrigin,
  parsePackageName,
  parsePolicy,
  parseRecipe,
  pinnedRef,
  placesOfAgent,
  placesOfBinding,
  placesOfDrivers,
  placesOfPlan,
  planChanges,
  planDigest,
  type plannedPrograms,
  plannedSecrets,
  podContractOf,
  type programsOf,
  REGION_PORT,
  REPLICA_LIMIT,
  REPOSITORY_FORM,
  type Recipe,
  type RecipeDocument,
  type RefusedCell,
  type RegionContract,
  type RegionEnd,
  type RegionSettings,
  type RegistrySettings,
  type RehearsalContract,
  type ResourceLimits,
  type RolloutContract,
  type RolloutPolicy,
  type RouteContract,
  type RouteLimits,
  type RouteTls,
  type RunnerGrant,
  reachedAt,
  readersOf,
  refusedCell,
  refusedFaults,
  regionAddress,
  regionSettings,
  renderFaults,
  resolveDirectories,
  resolveTime,
  routeDriverOf,
  routeName,
  runsOnWindows,
  runtimeHas,
  type Schedule,
  type SealedArtifact,
  type SealedInterpreter,
  type SealedRelease,
  type SecretGrant,
  type ShareKind,
  type SiteContract,
  type SiteHeaders,
  type SourceFacts,
  type SshOrigin,
  type StartKind,
  type StateContract,
  type StateStore,
  type StaticPlan,
  type StepCaching,
  type StepLimits,
  type Steward,
  type StoredSecret,
  type SystemdContract,
  type SystemdSettings,
  shareOf,
  sitePaths,
  slotsOfVariable,
  startKindOf,
  type TargetPlace,
  type TenantSocket,
  type TransitionContract,
  type TrustPolicy,
  unsafePath,
  type WorkloadIdentity,
  type WritablePaths,
  type WrittenVariable,
  wayToState,
  whyIncomplete,
  whyNotReplicated,
  withCommandSecrets,
  withMoveHold,
  withRehearsalTime,
  withVariable,
} from '@idunn/config';
export {
  CLOSED_PORTS_GRANT,
  type FirewallNote,
  firewallNotes,
  type PortAccess,
  publicAddresses,
} from './service/firewall.ts';
