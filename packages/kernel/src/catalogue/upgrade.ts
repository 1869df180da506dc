import { entries, userFinal, userRetryable } from './entry.ts';

export const upgradeErrors = entries({
  'package-unusable': userFinal({
    reason: 'The package cannot be installed, or is no package of Idunn for this machine.',
    remedy:
      'Name the archive that npm run archive made for this architecture. With npm, a git address also works: git+https://REPOSITORY#TAG.',
  }),
  'version-unfit': userFinal({
    reason: 'The version does not run here, or cannot read the fleet’s files or records. Nothing was stopped.',
    remedy: 'Correct what is named, or choose another version, and run the command again.',
  }),
  'upgrade-to-older': userFinal({
    reason: 'The command is older than the version that the fleet runs.',
    remedy: 'Install the newer command with npm. To go back, run idunn upgrade --back, or name the older package.',
  }),
  'upgrade-running': userRetryable({
    reason: 'Another command is upgrading the fleet.',
    remedy: 'Wait until it ends.',
  }),
  'no-way-back': userFinal({
    reason: 'The former version, or the records that it can read, are not kept.',
    remedy:
      'Name a package that reads the records with idunn upgrade, or bring older records with idunn restore --fleet.',
  }),
  'versions-differ': userFinal({
    reason: 'The members of the region have different versions of Idunn.',
    remedy: 'Name the new package, so that each member gets it: idunn region upgrade PACKAGE.',
  }),
  'member-upgrade-failed': userRetryable({
    reason: 'A member did not finish its upgrade, so the members after it were not upgraded.',
    remedy: 'See idunn status on that member, remove the cause, and run the command again.',
  }),
  'daemon-supervised': userFinal({
    reason: 'The daemon was started neither by idunn daemon --detach nor by the unit of idunn setup.',
    remedy: 'Stop it where it was started, which leaves the services running, and run idunn upgrade again.',
  }),
  'fleet-exists': userFinal({
    reason: 'A restore would replace the records or keys of a fleet that is here.',
    remedy: 'Name another directory: idunn --fleet DIRECTORY restore --fleet --from FILE.',
  }),
});
