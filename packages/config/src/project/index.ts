// What the package exports about Compose projects.
export { CHECK_PROFILE, checksMs, checksOf, RECIPE_CHECK } from './checks.ts';
export {
  addressValue,
  addressVariableOf,
  type GeneratedForm,
  generatedFormOf,
  type TemplateRequest,
  templateRequestIn,
} from './coolify-variables.ts';
export { differsOnlyInCounts, withCurrentCounts } from './current-counts.ts';
export { unservedWebsiteWarnings } from './current-websites.ts';
export { hasWebsite } from './health.ts';
export {
  type BoundJob,
  boundJobsOf,
  servicesForJobs,
  type WrittenJobs,
  withWrittenJobs,
  writtenJobsOf,
} from './jobs.ts';
export { unrelayedWarnings, withCurrentNetworks } from './links.ts';
export { boundGrants, copiedFolders, excludedStorage, idleLimitWarnings, outlineIn } from './outline.ts';
export {
  codeVersionOfPlan,
  importsImages,
  registryPinsOf,
  tagUpdatedSince,
  withPinsOf,
} from './pinned-images.ts';
export { checkProjectBinding, compileProjectPlan } from './plan.ts';
export { healthOfWebsite, type ProjectWebsite, projectWebsites } from './probed-websites.ts';
export {
  type DroppedProtection,
  droppedProtections,
  isWithin,
  protectedWebsites,
  protectionsAt,
  waiverOf,
} from './protections.ts';
export {
  ADDRESS_LISTS,
  CADDY_GUARD,
  definedMiddlewares,
  isNamedPrivate,
  LOGINS,
  listIn,
  type Middleware,
  mayProtect,
  resolveMiddlewares,
  withoutProvider,
} from './proxy-protections.ts';
export { homePortWarnings, hostResourcesIn } from './region.ts';
export { clientCommand, type ProjectServer, passwordVariableOf, serverContainer } from './servers.ts';
export { isClosedStaging } from './staging-network.ts';
export { takeOverWords } from './take-over-words.ts';
