export { looksSecret } from '@idunn/schemas/variable-names';
export { inherited, sharedCredentialsOf } from './binding/access.ts';
export type { ComposeBinding } from './binding/compose.ts';
export {
  type WrittenVariable,
  withVariable,
  withWorkloadText,
} from './binding/edit-environment.ts';
export { type BoundVariable, givenVariables, isAlwaysGiven, slotsOfVariable } from './binding/environment.ts';
export { forgeOf } from './binding/forge.ts';
export { isFromGit } from './binding/generated.ts';
export { addressOf } from './binding/graph.ts';
export { isClusterBinding, machineOfFiles, placedIn } from './binding/in-cluster.ts';
export { type BindingDocument, parseBinding } from './binding/parse.ts';
export { PREBUILT_LIMIT_BYTES } from './binding/prebuilt.ts';
export type { PreviewSettings } from './binding/previews.ts';
export { type Binding, DEFAULT_COPY_LIMIT_BYTES } from './binding/schema.ts';
export { isSecretReference } from './binding/secrets.ts';
export { serverHostOf } from './binding/server-host.ts';
export { sharedNameOf, withSharedVariable } from './binding/shared-variables.ts';
export { isStaticBinding } from './binding/static.ts';
export { type ChangedPath, isWatched, watchPatternsOf } from './binding/watch-paths.ts';
export {
  type BindingWebsite,
  boundWebsites,
  freeWebsiteName,
  serviceOf,
  type WebsiteSettings,
  websiteTable,
  withoutWebsite,
  withPreviewLogin,
  withWebsite,
} from './binding/websites.ts';
export { type RefusedCell, refusedCell } from './combinations/cells.ts';
export { contradicts } from './combinations/contradictions.ts';
export { FEATURES, type Feature } from './combinations/features.ts';
export {
  PLACES,
  placesOfAgent,
  placesOfBinding,
  placesOfDrivers,
  placesOfPlan,
  type TargetPlace,
} from './combinations/places.ts';
export { launchHas, runtimeHas } from './combinations/runtimes.ts';
export { behaviourChanges, changesOnReturn } from './compatibility/changes.ts';
export { inputWarnings } from './compatibility/warnings.ts';
export { faultAt, isDefault, isFault, parseDocument } from './document/document.ts';
export {
  type ConfigFault,
  type ConfigLocation,
  faultJson,
  faultsOf,
  faultsRefusal,
  faultsWithRemedy,
  refusedFaults,
  renderFaults,
  unreadable,
  withoutPasswordHash,
} from './document/fault.ts';
export { HOUR_MS, isHostName, PULL_REF } from './document/fields.ts';
export { REPLICA_LIMIT } from './document/limits.ts';
export { type AgentFile, type AgentPower, parseAgentFile } from './fleet/agent-file.ts';
export type { BucketAccess } from './fleet/bucket.ts';
export { type CatalogueSettings, cataloguesOf, DEFAULT_CATALOGUE } from './fleet/catalogues.ts';
export type { Checkers } from './fleet/checkers.ts';
export { type ClusterSettings, hasCertificateIssuer } from './fleet/clusters.ts';
export { type Directories, type DirectoryOwner, resolveDirectories } from './fleet/directories.ts';
export {
  type AcmeAuthority,
  assembleFleet,
  bindTogether,
  type Fleet,
  fleetOn,
  fleetWith,
  routeName,
} from './fleet/fleet.ts';
export { type HaproxySettings, haproxyOf } from './fleet/haproxy.ts';
export { type MachinesSettings, machineName } from './fleet/machines.ts';
export { networkPeersOf } from './fleet/network-peers.ts';
export { isNginxPath, NGINX_DEFAULTS, type NginxSettings } from './fleet/nginx.ts';
export { type NomadSettings, nomadSettingsOf } from './fleet/nomad.ts';
export { type OffsiteSettings, offsiteSettings, placeKindOf } from './fleet/offsite.ts';
export type { PageSettings } from './fleet/page.ts';
export { type FleetDocument, parseFleet } from './fleet/parse.ts';
export { readersOf } from './fleet/readers.ts';
export { REGION_PORT, type RegionEnd, type RegionSettings, regionAddress, regionSettings } from './fleet/region.ts';
export { dockerConfigOf, type RegistrySettings } from './fleet/registry.ts';
export type { NotifierFile } from './fleet/schema.ts';
export type { TenantSocket } from './fleet/tenants.ts';
export { listText, regularFile, sealedArtifact } from './model/artifact.ts';
export type { BuildChoices } from './model/build-choices.ts';
export { companionLaunch, joinedNames, longestSettleMs } from './model/companion.ts';
export {
  containerOf,
  type MachineManager,
  type ManagerContract,
  PROTECTIONS,
  type Protection,
  type SystemdContract,
} from './model/drivers.ts';
export {
  type DEPENDENCY_KINDS,
  type Declaration,
  type ExternalProbe,
  type fixedAt,
  type GraphContract,
  hasOwnNetwork,
  isLoopback,
  nodeOf,
  type OpenDependency,
  type OWN_NODE,
  type PlannedDependency,
  reachedAt,
} from './model/graph.ts';
export { loginVariables } from './model/login.ts';
export { migrationRuns, type PlannedMigration, type TransitionContract } from './model/migration.ts';
export {
  grantedPorts,
  privateNetworkGrant,
  sharedNetworkGrant,
  sharedNetworksIn,
  withoutGrantedPort,
} from './model/openings.ts';
export { hasDynamicUser, hasOwnUser } from './model/own-user.ts';
export { type PackageContract, pinnedRef } from './model/package.ts';
export {
  type ArtifactSpec,
  type AttendedHealth,
  type BubblewrapGrant,
  type CommandSecret,
  type Companion,
  type CompiledFile,
  type ComposeGrant,
  type ConfinedGrant,
  type ContainerContract,
  type ContainerGrant,
  type ContinuityContract,
  type DockerfileBuild,
  type DockerfileGrant,
  type EmbeddedHealth,
  type FileSecret,
  type Gitlink,
  type HaproxyContract,
  type HealthContract,
  type HostInterpreter,
  type HostNativeGrant,
  type ImageProgram,
  type KubernetesContract,
  type LaunchContract,
  type LaunchPart,
  type LaunchProgram,
  type LaunchValue,
  type ListenAddress,
  type NamedGroup,
  type NamedUser,
  type NetworkProfile,
  type NginxContract,
  type NomadContract,
  type PhaseDeadlines,
  type PinnedInput,
  type PinnedTool,
  type Plan,
  type PlannedCapability,
  type PlannedContract,
  type PlannedJob,
  type PlannedStep,
  type PostgresStore,
  type Probe,
  type ProgramLink,
  type ProjectContract,
  type ProjectFiles,
  type ProxyContract,
  type PublishedPort,
  packagedOf,
  type plannedPrograms,
  programsOf,
  type RegionContract,
  type RehearsalContract,
  type ResourceLimits,
  type RolloutContract,
  type RouteContract,
  type RouteLimits,
  type RouteTls,
  type RouteWebsite,
  type RunnerGrant,
  type SealedInterpreter,
  type SecretGrant,
  type SiteContract,
  type SiteHeaders,
  type StartKind,
  type StateContract,
  type StateStore,
  type StepCaching,
  type StepLimits,
  type Steward,
  type StoredSecret,
  type SystemdSettings,
  startKindOf,
  type WorkloadIdentity,
  type WritablePaths,
} from './model/plan.ts';
export type { BroughtArtifact, PrebuiltArtifact, PrebuiltContract } from './model/prebuilt.ts';
export { PROJECT_ARTIFACTS, PROJECT_STORE, projectImagesDirectory } from './model/project.ts';
export type { ProjectOutline } from './model/project-outline.ts';
export type { ArtifactFile, LongList, SealedArtifact, SealedRelease } from './model/sealed-release.ts';
export { type AnyPlan, isStaticPlan, type StaticPlan, sitePaths } from './model/site.ts';
export type { FrozenAuthorization, ObjectFormat, SourceFacts } from './model/source-facts.ts';
export {
  acmeNamesOf,
  FIRST_WEBSITE,
  isProtected,
  isUnderPrefix,
  prefixFor,
  type RoutedWebsite,
  rewrittenTarget,
  websitesOf,
} from './model/websites.ts';
export { GIT_SCOPE_RULE, type GitCredentialKind, isInGitScope, parseGitScope } from './names/git-scope.ts';
export {
  FALLBACK_RECIPE,
  GENERATED_ORIGIN,
  GENERATED_RECIPE,
  hostKeyOf,
  IMAGE_FACTS,
  IMAGE_ORIGIN,
  isSameServer,
  PUSHED_ORIGIN,
  PUSHED_REF,
  parseOrigin,
  type SshOrigin,
} from './names/origin.ts';
export { covers, type Purl, parsePurl } from './names/purl.ts';
export { IMAGE_FORM, parseImageName, parsePackageName, REPOSITORY_FORM } from './names/reference.ts';
export { foldedName, unsafePath } from './names/tree-path.ts';
export { checkAdmission } from './plan/admit.ts';
export { isAutoSandbox, withMirrorsOf } from './plan/auto-runner.ts';
export type { BoundInputs } from './plan/bound.ts';
export { checkCapacity } from './plan/check-capacity.ts';
export { checkEnd, checkPorts, withPortsFreed } from './plan/check-holding.ts';
export { checkHost, checkNode, checkSigner, checkStateRoot } from './plan/check-host.ts';
export { checkSitePlaces } from './plan/check-site-places.ts';
export { checkSteward, stewardQuestions } from './plan/check-steward.ts';
export { awaitsCarriedBuild, namedBuild, whyIncomplete, whyNotAdmitted, withChoices } from './plan/choices.ts';
export { checkBindingForCluster } from './plan/cluster.ts';
export { compileAnyPlan, compilePlan, type PlanInputs, planDigest, servicePlan } from './plan/compile.ts';
export { filesWithoutHttp } from './plan/component.ts';
export { checkRelations, declarationOf, externalOf, relationsIn } from './plan/declaration.ts';
export { type PlanChange, planChanges } from './plan/difference.ts';
export { isBuiltImage, layersArtifact } from './plan/dockerfile.ts';
export { differsOnlyInDomains, HOST_VARIABLES, withCurrentDomains } from './plan/domains.ts';
export { driverNamesOf, routeDriverOf } from './plan/driver-names.ts';
export { errorPagesIn } from './plan/error-pages.ts';
export { buildsInContainers, featuresOfPlan, type PlanParts } from './plan/features.ts';
export { forTrial, type TrialChoices } from './plan/for-trial.ts';
export { bindDependency } from './plan/graph.ts';
export { recipeFor } from './plan/health-path.ts';
export {
  addressName,
  type Bar,
  type HostFacts,
  type HostQuestions,
  hostProgramsOf,
  hostQuestions,
  type Lineage,
  listenAddresses,
} from './plan/host-facts.ts';
export { checkIdentity, compileIdentity } from './plan/identity.ts';
export { launchValue } from './plan/launch.ts';
export { checkLinks, commonNetworks, publishedAddress } from './plan/links.ts';
export { capabilitiesOnCopy, capabilityGrantsOf } from './plan/linux-capabilities.ts';
export { inLocalContainer, podContractOf } from './plan/managers/kubernetes.ts';
export { checkBindingForAgent, checkPlanForAgent, featuresOfBinding } from './plan/other-machine.ts';
export { isPublicRegistry } from './plan/preview-build.ts';
export { whyNotReplicated } from './plan/replicas.ts';
export { compileRoute } from './plan/route.ts';
export { asksForRebuild, differsOnlyInVariables, onlyEntersRegion, onlyEntersSandbox } from './plan/same-build.ts';
export {
  boundSecrets,
  compileSecrets,
  plannedSecrets,
  registryLogin,
  sourceOf,
  withCommandSecrets,
} from './plan/secrets.ts';
export { boundPostgres, boundServerState, carriesLogin } from './plan/server-store.ts';
export { needsOfBinding, type ServiceNeeds } from './plan/service-needs.ts';
export { differsOnlyInOverlap, lacksSharedWriters, writersOfFiles } from './plan/shared-writers.ts';
export { sitePlaces } from './plan/site-places.ts';
export { sandboxChanges, sandboxQuestions, whyUnsandboxed } from './plan/unsandboxed.ts';
export {
  explicitWaits,
  holdMsFor,
  holdRequestsFor,
  LONG_HOLD_MS,
  LONGEST_HOLD_MS,
  longestHoldMs,
  type MovableRoute,
  replayStartMs,
  withMoveHold,
  withRehearsalTime,
} from './plan/waits.ts';
export { namesPath, wayToState } from './plan/way-to-state.ts';
export { runsOnWindows } from './plan/windows.ts';
export { withdrawnGrants } from './plan/withdrawn-grants.ts';
export { canaryPolicyOf, withCanaries } from './policy/canary.ts';
export {
  type NamedPolicy,
  type PassRules,
  type Policy,
  type PolicyDocument,
  parsePolicy,
  type RolloutPolicy,
} from './policy/policy.ts';
export { checkStages, type ShareKind, shareOf, WITHOUT_SPLIT } from './policy/share.ts';
export { type Publisher, rawPublicKey, type TrustPolicy } from './policy/trust.ts';
export * from './project/index.ts';
export { canServeInternal } from './proxies/check.ts';
export { parseRecipe, type RecipeDocument } from './recipe/parse.ts';
export { IMAGE_LAYERS, programsAsked, type Recipe } from './recipe/schema.ts';
export { checkRoots } from './roots/check.ts';
export type { RootFolders } from './roots/folders.ts';
export { type RootKind, rootFolders } from './roots/folders.ts';
export { resolveTime } from './schedule/due-time.ts';
export { dailySchedule, dueTime, nextTime, type Schedule, scheduleWarnings } from './schedule/schedule.ts';
export { withServerLogins } from './servers/logins.ts';
export { whyOtherMajor } from './servers/plan.ts';
export { SERVER_LOGIN } from './servers/program.ts';
export { serverSource } from './servers/source.ts';
export {
  asksForSnapshot,
  codeVersionOf,
  commitOfVersion,
  containerGrantsOf,
  containersOf,
  imagesMarkOfLaunch,
  isServerKind,
  MAIN_PROCESS,
  markOfVersion,
  neededNoCopy,
  type ProcessType,
  processTypesOf,
  projectOf,
  type ServerKind,
  SNAPSHOT_WORDS,
  type StepKind,
  serverStoreOf,
  snapshotFindings,
  snapshotStep,
  stepWords,
  takeOverOf,
  traitsOf,
  transitionSteps,
  versionBeside,
  withoutServer,
} from './traits.ts';
