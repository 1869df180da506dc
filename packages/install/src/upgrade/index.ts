export { checkMove, type MoveCheck } from './check.ts';
export { chooseMove, nameOf, type VersionMove } from './choose.ts';
export { settle, upgradeEffects } from './effects.ts';
export { pendingIn, prune, standingOf } from './fleet-state.ts';
export { type NewPackage, NPM_INSTALL, packageAt, runPackage } from './package.ts';
export { examine } from './processes.ts';
export { startThrough } from './run-command.ts';
export { carryOut } from './steps.ts';
export { daemonStarter, type KeptVersion, keepOwn, linked, makeVersions, versionsOf } from './versions.ts';
