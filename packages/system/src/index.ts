export { createBackground, type InBackground, inForeground } from './background/background.ts';
export {
  ifAllowed,
  KILLED_FIRST,
  PREVIEW_WEIGHT,
  processesOfContainer,
  withDescendants,
  yieldToServices,
} from './background/priority.ts';
export { gaugesFor } from './background/room.ts';
export { urgently } from './background/urgent.ts';
export { windowsCommand } from './batch-file.ts';
export { type DiskContents, type DiskPlace, type DiskUse, measureDisks, NOT_MEASURED } from './disk-contents.ts';
export { diskUsage } from './disk-usage.ts';
export { freePort } from './free-port.ts';
export { type Headroom, measureHeadroom } from './headroom.ts';
export { hungAt } from './helper/hung.ts';
export { HelperSupervisor, withOutdated } from './helper/supervisor.ts';
export { keepNewest } from './keep-newest.ts';
export { type Keyring, keyAnswer, type ListedKey, openKeyring, publicSigner } from './keys/keyring.ts';
export {
  bornInside,
  enter,
  findGroupRoom,
  type Hierarchy,
  killGroup,
  makeGroup,
  members,
  onEvents,
  ownGroup,
  parseHierarchies,
  populated,
  removeGroup,
  setGroup,
  standingIn,
  whenEmpty,
} from './linux/control-group.ts';
export { groupsOf } from './linux/devices.ts';
export { identify, ownStandpoint, type Standpoint, signal, vital } from './linux/identity.ts';
export { dropLimits, findPrlimit, holdLimits, type LimitPlan, legacyGroups, openFilesWords } from './linux/limits.ts';
export { boundPaths, listenerOwner } from './listener.ts';
export { type MachineLoad, measureLoad } from './machine-load.ts';
export { availableMemory, figureOf, type KernelFiles, kernelFile, oomKills } from './memory.ts';
export { outsideProfile } from './sandbox/apparmor.ts';
export { type Bubblewrap, findBubblewrap, pathOf } from './sandbox/find.ts';
export { channelInGrants } from './sandbox/granted-channels.ts';
export { installationsOf } from './sandbox/installations.ts';
export { type MachineFiles, machineFiles, realPaths, SOCKET_DIRECTORIES } from './sandbox/machine-files.ts';
export {
  emptied,
  type Mount,
  OWN_PROC,
  OWN_PROC_AND_DEV,
  readOnly,
  type Shown,
  WHOLE_MACHINE,
  writable,
} from './sandbox/mounts.ts';
export { namesOf, type OwnFiles, ownFiles, TEMPORARY } from './sandbox/own-files.ts';
export { MADE_FILES, PLACES, STEP_USER } from './sandbox/places.ts';
export { createSandboxFinder, errorOutputOf, type FindSandbox, NOBODY, probeSandbox } from './sandbox/probe.ts';
export {
  CONFINED_ROOT,
  NO_CAPABILITIES,
  type Sandbox,
  sandboxArguments,
  sandboxCommand,
  separated,
  TO_CHANGE_USER,
} from './sandbox/sandbox.ts';
export { whyUnable } from './sandbox/unable.ts';
export { covers, isBelow, placeProgram, systemView } from './sandbox/view.ts';
export { alsoRefused, checkReadable, noServer, whyUnset } from './secrets/check.ts';
export {
  gatherSecrets,
  hurried,
  readSecret,
  type SecretSources,
  type StoredSecrets,
  variablesOf,
} from './secrets/gather.ts';
export type { GivenSecrets } from './secrets/given.ts';
export { decryptFor, encryptFor, openBox, type SealedBox, sealBox } from './secrets/index.ts';
export type { SecretsStanding, SecretUsers } from './secrets/previous.ts';
export { currentName, SECRET_KINDS, type SecretValue } from './secrets/records.ts';
export {
  createSecretStore,
  notSet,
  type SecretChange,
  type SecretStore,
  type SecretStoreOptions,
} from './secrets/store.ts';
export type { DriverTrial } from './trial.ts';
export { StateAccess, type StateUser } from './user/access-grants.ts';
export { chooseUser, withOwnerFirst } from './user/choose.ts';
export { giveTo, letPass, ownerOf, takeBack } from './user/give.ts';
export { isClosed, lacks, MAY } from './user/modes.ts';
export { changeOwnersBelow, shiftOwners } from './user/shift.ts';
export { closeState, openState } from './user/state-access.ts';
export { giveEntries } from './user/tree.ts';
export { openWay } from './user/way.ts';
