import { entries, USER_FINAL, USER_RETRYABLE } from './entry.ts';

export const upgradeErrors = entries({
  'package-unusable': {
    reason: 'The package cannot be installed, or is no package of Idunn for this machine.',
    remedy: 'Name a file that npm pack made on this architecture, or a git address such as git+https://REPOSITORY#TAG.',
    ...USER_FINAL,
  },
  'version-unfit': {
    reason: 'The version does not run here, or cannot read the fleet’s files or records. Nothing was stopped.',
    remedy: 'Correct what is named, or choose another version, and run the command again.',
    ...USER_FINAL,
  },
  'upgrade-to-older': {
    reason: 'The command is older than the version that the fleet runs.',
    remedy: 'Install the newer command with npm. To go back, run idunn upgrade --back, or name the older package.',
    ...USER_FINAL,
  },
  'upgrade-running': {
    reason: 'Another command is upgrading the fleet.',
    remedy: 'Wait until it ends.',
    ...USER_RETRYABLE,
  },
  'no-way-back': {
    reason: 'The former version, or the records that it can read, are not kept.',
    remedy:
      'Name a package that reads the records with idunn upgrade, or bring older records with idunn restore --fleet.',
    ...USER_FINAL,
  },
  'daemon-supervised': {
    reason: 'The daemon was started neither by idunn daemon --detach nor by the unit of idunn setup.',
    remedy: 'Stop it where it was started, which leaves the services running, and run idunn upgrade again.',
    ...USER_FINAL,
  },
  'fleet-exists': {
    reason: 'A restore would replace the records or keys of a fleet that is here.',
    remedy: 'Name another directory: idunn --fleet DIRECTORY restore --fleet --from FILE.',
    ...USER_FINAL,
  },
});
