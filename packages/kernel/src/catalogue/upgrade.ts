import { entries } from './entry.ts';

export const upgradeErrors = entries({
  'package-unusable': {
    reason: 'The package cannot be installed, or is no package of Idunn for this machine.',
    remedy: 'Name a file that npm pack made on this architecture, or a git address such as git+https://REPOSITORY#TAG.',
    blame: 'user',
    retry: 'final',
  },
  'version-unfit': {
    reason: 'The version does not run here, or cannot read the fleet’s files or records. Nothing was stopped.',
    remedy: 'Correct what is named, or choose another version, and run the command again.',
    blame: 'user',
    retry: 'final',
  },
  'upgrade-to-older': {
    reason: 'The command is older than the version that the fleet runs.',
    remedy: 'Install the newer command with npm. To go back, run idunn upgrade --back, or name the older package.',
    blame: 'user',
    retry: 'final',
  },
  'upgrade-running': {
    reason: 'Another command is upgrading the fleet.',
    remedy: 'Wait until it ends.',
    blame: 'user',
    retry: 'retryable',
  },
  'no-way-back': {
    reason: 'The former version, or the records that it can read, are not kept.',
    remedy:
      'Name a package that reads the records with idunn upgrade, or bring older records with idunn restore --fleet.',
    blame: 'user',
    retry: 'final',
  },
  'daemon-supervised': {
    reason: 'The daemon was started neither by idunn daemon --detach nor by the unit of idunn setup.',
    remedy: 'Stop it where it was started, which leaves the services running, and run idunn upgrade again.',
    blame: 'user',
    retry: 'final',
  },
  'fleet-exists': {
    reason: 'A restore would replace the records or keys of a fleet that is here.',
    remedy: 'Name another directory: idunn --fleet DIRECTORY restore --fleet --from FILE.',
    blame: 'user',
    retry: 'final',
  },
});
