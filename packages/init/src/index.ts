// Guesses a recipe and a binding from a repository, for `idunn init`, `idunn adopt` and the daemon.

export { isToml, keyOf, quoted, tableText, tomlOrEmpty, valueAt } from '@idunn/config/toml';
export { uniqueUser, useradd } from './accounts.ts';
export { holdsSecret } from './asked.ts';
export { closedDirectory, dataDirectoryOf, openDirectoryOf } from './closed.ts';
export { proposeAlone } from './compose/alone.ts';
export { type ComposeRequest } from './compose/files.ts';
export { proposeWithParts } from './compose/translate.ts';
export { composeSources } from './declared/index.ts';
export { newDeployKey } from './deploy-key.ts';
export { readEngine } from './dockerfile/read-engine.ts';
export { type Facts } from './facts.ts';
export { give, unreached } from './given.ts';
export { purposeOf, type ReadVariable, readVariables } from './guess/environment.ts';
export { forks } from './guess/health.ts';
export { isInterpreter } from './guess/interpreted.ts';
export { NO_START } from './guess/start.ts';
export { type ImageSummary, imageServiceOf } from './image-service.ts';
export { storesIn, withKeptSettings, withKeptStores } from './kept-stores.ts';
export type { ProposedLaunch, ProposedWiring } from './model.ts';
export {
  type AnyProposal,
  type AskedVariable,
  type Doubt,
  declaredFact,
  type Guess,
  type Proposal,
  type ProposedArgument,
  type ProposedServer,
  type Store,
  type Variable,
  type Wishes,
} from './model.ts';
export { nameOfImage } from './names.ts';
export { namesServer } from './postgres/database.ts';
export { partNamed } from './postgres/logins.ts';
export { needsProtection, servedNames, serviceIn, withProtections } from './project/declared-websites.ts';
export {
  besideProject,
  type FileChoices,
  type FoundProjectFiles,
  isDockerfile,
  nameOfFolder,
  OVERRIDES,
  pathsOf,
  projectChoices,
  settingOfFiles,
  USUAL_COMPOSE_FILES,
} from './project/files.ts';
export { websiteCandidates } from './project/first-website.ts';
export { type FolderMount, folderUse } from './project/folder.ts';
export {
  appServices,
  databasesWithoutVolume,
  hasOnlyHelpers,
  isPortGrant,
  isRoutersPort,
  mayAnswerHttp,
  onLoopback,
  openedDatabase,
  portsOf,
  type WebsiteChoice,
  websiteChoices,
} from './project/ports.ts';
export {
  competingProxy,
  domainCommands,
  proposeWebsites,
  type WebsiteProposal,
  websitesNamed,
  withOnly,
  withPorts,
  withSiblings,
  withSiteDomains,
} from './project/proposal.ts';
export { judgeChoices } from './project/purpose.ts';
export { type FolderBuild, fingerprintOf, type ProjectReading, readProjectIn } from './project/reading.ts';
export { blobIdOf, packSnapshot } from './project/snapshot.ts';
export { templateHeadOf, visibleText, whyReadsOtherFiles } from './project/template.ts';
export {
  isPlainValue,
  isStorable,
  type ProjectVariables,
  placeEnvFiles,
  readEnvFile,
  secretOfFile,
} from './project/values.ts';
export { propose, proposeAny } from './propose.ts';
export { freePort, isFreePort, readMachine, stateRootOf } from './read-machine.ts';
export { readSources } from './read-sources.ts';
export { type AdditionOrder, addition, chooseServer } from './servers/addition.ts';
export { isUnusedServer, whyNotInstalled } from './servers/read-machine.ts';
export { withReleaseCommand } from './servers/release-command.ts';
export { type ServersToAdd, serversToAdd } from './servers/to-add.ts';
export { declaredServers, serverVariables } from './servers/variables.ts';
export { firstPortOf, serverBinding } from './servers/write.ts';
export { missingVariablesIn } from './trial/messages.ts';
export type { TrialFinding } from './trial/model.ts';
export { patchedBinding, patchedRecipe, withoutAsked, withoutGuessMarks } from './trial/patch.ts';
export { NO_TRIAL_HERE, runTrial, type StartOnce, type TrialResult, unsafeIn } from './trial/trial.ts';
export { toolOf, withTools } from './versions/tools.ts';
export { findWorkspace } from './workspace.ts';
export {
  type BindingResources,
  bindingText,
  DAILY_BACKUPS,
  ROLL_BACK,
  rehearsalText,
  SERVER_SECRET,
} from './write/binding.ts';
export { filesOf } from './write/files.ts';
export { firstFleetKeys, fleetText } from './write/fleet.ts';
export {
  hasImage,
  type ImageService,
  imageBindingText,
  registrySecretOf,
  withImage,
  withRecipe,
} from './write/image.ts';
export { mergedText } from './write/merge.ts';
export { DJANGO_MIGRATION, RECIPE, recipeText, withoutMigrations } from './write/recipe.ts';
export { shortened } from './write/shorten.ts';
export { comment, listOf, paragraphs } from './write/toml.ts';
