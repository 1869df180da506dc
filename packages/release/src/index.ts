export type { ObservedPage, ObservedRun, ObservedWrite, TrialObservation, TryRequest } from '@idunn/schemas';
export { accountOf, groupOf, loginOf, uidOf } from './adapters/accounts.ts';
export { artifactDifference, copyOne } from './adapters/artifact-files.ts';
export { atOnce, FILES_AT_ONCE } from './adapters/at-once.ts';
export { rewriteBinding } from './adapters/binding-file.ts';
export { createDigestMemo, type DigestMemo } from './adapters/digest-memo.ts';
export { removeTree as removeOwnTree, writeSmall } from './adapters/files.ts';
export { type FleetRead, FleetReader, loadFleet, readFleet, readPolicy } from './adapters/fleet-loader.ts';
export { giveWay, SMALL_FILE_BYTES } from './adapters/give-way.ts';
export { createHost } from './adapters/host.ts';
export { INSTALLED_ORIGIN } from './adapters/installed-source.ts';
export { PUBLIC_PORTS, pinnedTo, type Resolver, reachOf, SYSTEM_RESOLVER } from './adapters/public-addresses.ts';
export { withAllFiles } from './adapters/release-record.ts';
export { releaseDirectory } from './adapters/release-store.ts';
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
export {
  type WrittenVariable,
  withoutTable,
  withSetting,
  withTopLevel,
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
export { isStaticBinding } from './binding/static.ts';
export { packArchive } from './carry/archive.ts';
export {
  type BuildShelf,
  type BuildShelfOptions,
  type CarriedBuilds,
  createBuildShelf,
  type TakenBuild,
} from './carry/build-store.ts';
export type { ReleaseMover } from './carry/mover.ts';
export { rebased, rebasedPlan, rebasedText } from './carry/rebase.ts';
export { type BuildExport, openBuildExport } from './carry/statement.ts';
export { packExport, takeArrivedExport, withArrivedRelease } from './carry/transfer.ts';
export { createCompiledCache } from './compiled/cache.ts';
export {
  type ConfigFault,
  type ConfigLocation,
  faultJson,
  faultsOf,
  refusedFaults,
  renderFaults,
  withoutPasswordHash,
} from './configuration/fault.ts';
export { createContractChecker } from './contracts/checker.ts';
export { type ContractChange, contractChanges, pairOf } from './contracts/documents.ts';
export { createWorkbench } from './contracts/workbench.ts';
export { type AgentFile, type AgentPower, parseAgentFile } from './fleet/agent-file.ts';
export type { BucketAccess } from './fleet/bucket.ts';
export { type ClusterSettings, hasCertificateIssuer } from './fleet/clusters.ts';
export { type Directories, type DirectoryOwner, resolveDirectories } from './fleet/directories.ts';
export { type AcmeAuthority, bindTogether, type Fleet, fleetOn, fleetWith, routeName } from './fleet/fleet.ts';
export { type MachinesSettings, machineName } from './fleet/machines.ts';
export { isNginxPath, NGINX_DEFAULTS, type NginxSettings } from './fleet/nginx.ts';
export { type NomadSettings, nomadSettingsOf } from './fleet/nomad.ts';
export { type OffsiteSettings, offsiteSettings } from './fleet/offsite.ts';
export type { PageSettings } from './fleet/page.ts';
export { type FleetDocument, parseFleet } from './fleet/parse.ts';
export { readersOf } from './fleet/readers.ts';
export { REGION_PORT, type RegionEnd, type RegionSettings, regionAddress, regionSettings } from './fleet/region.ts';
export type { RegistrySettings } from './fleet/registry.ts';
export { dockerConfigOf } from './fleet/registry.ts';
export type { NotifierFile } from './fleet/schema.ts';
export type { TenantSocket } from './fleet/tenants.ts';
export { type ImageFacts, imageFactsOf } from './generated/image-facts.ts';
export type { BuildChoices } from './model/build-choices.ts';
export { companionLaunch, joinedNames, longestSettleMs } from './model/companion.ts';
export type * from './model/drivers.ts';
export { containerOf, PROTECTIONS } from './model/drivers.ts';
export type * from './model/graph.ts';
export { hasOwnNetwork, isLoopback, nodeOf, reachedAt } from './model/graph.ts';
export { loginVariables } from './model/login.ts';
export type * from './model/migration.ts';
export { migrationRuns } from './model/migration.ts';
export { hasDynamicUser, hasOwnUser } from './model/own-user.ts';
export { type PackageContract, pinnedRef } from './model/package.ts';
export type * from './model/plan.ts';
export { packagedOf, startKindOf } from './model/plan.ts';
export type * from './model/prebuilt.ts';
export { PROJECT_ARTIFACTS, PROJECT_STORE, projectImagesDirectory } from './model/project.ts';
export type { ProjectOutline } from './model/project-outline.ts';
export type * from './model/sealed-release.ts';
export type * from './model/site.ts';
export { isStaticPlan, sitePaths } from './model/site.ts';
export type * from './model/source-facts.ts';
export * from './model/traits.ts';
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
export { IMAGE_FORM, parseImageName, parsePackageName, REPOSITORY_FORM } from './package/reference.ts';
export type { OpenedPackage, PackageSource } from './package/source.ts';
export { pushPackage, type TransferProgress } from './package/transfer.ts';
export { awaitsCarriedBuild, namedBuild, whyIncomplete } from './plan/choices.ts';
export { compileAnyPlan, compilePlan, type PlanInputs, planDigest } from './plan/compile.ts';
export { type PlanChange, planChanges } from './plan/difference.ts';
export { isBuiltImage, layersArtifact } from './plan/dockerfile.ts';
export { driverNamesOf, routeDriverOf } from './plan/driver-names.ts';
export { errorPagesIn } from './plan/error-pages.ts';
export {
  addressName,
  type Bar,
  type HostFacts,
  type HostQuestions,
  hostQuestions,
  type Lineage,
} from './plan/host-facts.ts';
export { inLocalContainer, podContractOf } from './plan/managers/kubernetes.ts';
export { codeVersionOfPlan } from './plan/pinned-images.ts';
export { isPublicRegistry } from './plan/preview-build.ts';
export { compileRoute } from './plan/route.ts';
export { boundSecrets, plannedSecrets, registryLogin, sourceOf, withCommandSecrets } from './plan/secrets.ts';
export { boundPostgres, boundServerState, carriesLogin } from './plan/server-store.ts';
export { needsOfBinding, type ServiceNeeds } from './plan/service-needs.ts';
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
export * from './policy/policy.ts';
export { type ShareKind, shareOf } from './policy/share.ts';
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
export { forgetUploads, keepUpload, storeUpload, type UploadedArtifact, uploadedFile } from './prebuilt/uploads.ts';
export {
  addressValue,
  addressVariableOf,
  type GeneratedForm,
  generatedFormOf,
  type TemplateRequest,
  templateRequestIn,
} from './project/coolify-variables.ts';
export { projectOrder } from './project/order.ts';
export { hostsOverlap, usedAddresses } from './project/ports.ts';
export { parseRecipe, type RecipeDocument } from './recipe/parse.ts';
export type { Recipe } from './recipe/schema.ts';
export { IMAGE_LAYERS } from './recipe/schema.ts';
export type { RootFolders } from './roots/folders.ts';
export { resolveTime } from './schedule/due-time.ts';
export { dailySchedule, dueTime, nextTime, type Schedule } from './schedule/schedule.ts';
export {
  type BuildObservations,
  builderIdOf,
  IN_TOTO_PAYLOAD_TYPE,
  provenanceStatement,
  signedProvenance,
} from './seal/provenance.ts';
export { readReleaseRecord, sealedReleaseSchema } from './seal/record.ts';
export { buildDigest, isIntactRecord, releaseDigest, sealedProgram, sealRelease } from './seal/seal.ts';
export { withServerLogins } from './servers/logins.ts';
export { buildDirectories } from './service/build-directories.ts';
export { checkDraft, type DraftAnswer, type DraftFile } from './service/draft.ts';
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
export { createLanes, orDiskRefusal } from './service/work.ts';
export { accessTo, type OriginAccess, TOKEN_USER } from './source/access.ts';
export { staysInside } from './source/links.ts';
export {
  FALLBACK_RECIPE,
  GENERATED_RECIPE,
  hostKeyOf,
  IMAGE_ORIGIN,
  isSameServer,
  PUSHED_ORIGIN,
  PUSHED_REF,
  parseOrigin,
  type SshOrigin,
} from './source/origin.ts';
export { sourceRequest } from './source/selection.ts';
export { type StagePaths, stageId, stagePaths, targetOf } from './source/stage-paths.ts';
export { foldedName, unsafePath } from './source/tree-path.ts';
export { makeReferrers, readSbomFile } from './trust/attestation.ts';
export type { NamedTrust, PackageEvidence, PackageReferrer, TrustFacts } from './trust/facts.ts';
export { createTrustJudge } from './trust/installed.ts';
export { judgePackage } from './trust/judge.ts';
export type { TrustPolicy } from './trust/schema.ts';

// Aliases that keep previously released names working.

export { syncPath, writeDurably } from './adapters/files.ts';
export { foldersInRoots, followLink, inRoot, makeFolder, makeLink } from './adapters/root-links.ts';
export {
  type AuthorizationStore as AuthorizationBook,
  createAuthorizationStore as createAuthorizationBook,
} from './authorization/store.ts';
export { serverHostOf } from './binding/server-host.ts';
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
export { runtimeHas } from './combinations/runtimes.ts';
export { behaviourChanges } from './compatibility/changes.ts';
export { whyNotReplanned } from './compatibility/replan.ts';
export { inputWarnings } from './compatibility/warnings.ts';
export type { ConfigFault as Fault, ConfigLocation as Place } from './configuration/fault.ts';
export type { DirectoryOwner as Account } from './fleet/directories.ts';
export { type HaproxySettings, haproxyOf } from './fleet/haproxy.ts';
export type { PlannedCapability as Capability, PlannedStep as Step } from './model/plan.ts';
export { differsOnlyInDomains, HOST_VARIABLES } from './plan/domains.ts';
export { buildsInContainers, featuresOfPlan, type PlanParts } from './plan/features.ts';
export { REPLICA_LIMIT, whyNotReplicated } from './plan/replicas.ts';
export { differsOnlyInOverlap, lacksSharedWriters, writersOfFiles } from './plan/shared-writers.ts';
export { sitePlaces } from './plan/site-places.ts';
export { runsOnWindows } from './plan/windows.ts';
export { loadUntar } from './prebuilt/files.ts';
export { clientCommand } from './project/database-clients.ts';
export { type ProjectServer, passwordVariableOf, serverContainer } from './project/servers.ts';
export { canServeInternal } from './proxies/check.ts';
export { SERVER_LOGIN } from './servers/programs.ts';
export type { DraftFile as Draft } from './service/draft.ts';
export { openMirrors } from './tools/mirrors.ts';
export { toolsDirectory } from './tools/store.ts';
