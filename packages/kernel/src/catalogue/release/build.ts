import { entries, SYSTEM_FINAL, SYSTEM_RETRYABLE, USER_FINAL, USER_RETRYABLE } from '../entry.ts';

export const buildErrors = entries({
  'work-aborted': {
    reason: 'The work was cancelled before it finished.',
    remedy: 'Run idunn up to start again.',
    ...USER_RETRYABLE,
  },
  'program-not-admitted': {
    reason: 'A step starts a program that its runner profile does not admit.',
    remedy: 'Have the operator add the program to allowed_programs of the binding.',
    ...USER_FINAL,
  },
  'device-refused': {
    reason: 'A device of a runner or a container is missing, or is not a character device in /dev.',
    remedy: 'Name character devices such as /dev/kvm in devices of the binding; a disk would expose all its files.',
    ...USER_FINAL,
  },
  'capacity-short': {
    reason: 'The machine has less CPU or free disk space than the recipe needs.',
    remedy: 'Free disk space, bind the target to a larger machine, or lower [capacity] in the recipe.',
    ...USER_FINAL,
  },
  'driver-cannot-confine': {
    reason: 'The binding gives a program a network, mounts or devices, and its workload driver cannot do that.',
    remedy: 'Set workload.driver to one that the message names, or remove the field.',
    ...USER_FINAL,
  },
  'mount-refused': {
    reason: 'A mount would show Idunn’s own files or a target’s state to a step, or let a workload write them.',
    remedy: 'Name a directory outside the fleet, its directories and every state root in mount of the binding.',
    ...USER_FINAL,
  },
  'lockfile-missing': {
    reason: 'The source tree does not hold the lockfile that a runner profile of its recipe names.',
    remedy: 'Commit the lockfile, or correct lockfile of the profile in the recipe.',
    ...USER_FINAL,
  },
  'step-failed': {
    reason: 'A step of the recipe failed.',
    remedy: 'Read the last lines of its output, correct the source, and deploy again.',
    ...USER_RETRYABLE,
  },
  'step-not-started': {
    reason: 'A step of the recipe could not be started.',
    remedy: 'Check the program of the step and its directory, then deploy again.',
    ...USER_RETRYABLE,
  },
  'step-timed-out': {
    reason: 'A step of the recipe did not end within its time limit.',
    remedy: 'Raise timeout_ms of the step in the recipe, or make the step faster.',
    ...USER_RETRYABLE,
  },
  'step-not-ended': {
    reason: 'Idunn killed a step’s processes but could not confirm that they exited.',
    remedy:
      'Look with ps for a process in state D, which waits for a disk or a network file system; then deploy again.',
    ...SYSTEM_RETRYABLE,
  },
  'bubblewrap-missing': {
    reason: 'A runner profile is bound to bubblewrap, which is not installed on this machine.',
    remedy: 'Install bubblewrap, for example with apt-get install bubblewrap, or bind another kind of runner.',
    ...USER_RETRYABLE,
  },
  'sandbox-not-makeable': {
    reason: 'Bubblewrap is installed and cannot make a sandbox on this machine.',
    remedy: 'Allow user namespaces for this user (sysctl user.max_user_namespaces, AppArmor), or run Idunn as root.',
    ...USER_RETRYABLE,
  },
  'step-output-limit': {
    reason: 'A step of the recipe wrote more output than its limit.',
    remedy: 'Raise output_limit_bytes of the step in the recipe, or make the step quieter.',
    ...USER_RETRYABLE,
  },
  'step-not-cacheable': {
    reason: 'A cached step does not keep to the inputs and outputs that it declares.',
    remedy: 'Correct cache.inputs and cache.outputs of the step in the recipe, or remove its cache.',
    ...USER_FINAL,
  },
  'input-unreachable': {
    reason: 'A pinned input could not be fetched.',
    remedy: 'Check the url of the input from this machine, then deploy again.',
    ...SYSTEM_RETRYABLE,
  },
  'input-digest-mismatch': {
    reason: 'A pinned input does not have the digest that the recipe pins.',
    remedy: 'Check who changed the file; pin the new sha256 in the recipe only if the change is wanted.',
    ...USER_FINAL,
  },
  'input-too-large': {
    reason: 'A pinned input is larger than its limit.',
    remedy: 'Raise max_bytes of the input in the recipe.',
    ...USER_FINAL,
  },
  'prebuilt-not-admitted': {
    reason: 'The binding does not admit a prebuilt artifact that comes this way.',
    remedy: 'Set upload = true, or add the beginning of the URL to urls, under [prebuilt] in the binding.',
    ...USER_FINAL,
  },
  'prebuilt-missing': {
    reason: 'The target is never built here, and an artifact of its recipe was not brought.',
    remedy: 'Run idunn up TARGET --artifact ID=FILE, once for each [[artifact]] of the recipe.',
    ...USER_FINAL,
  },
  'prebuilt-unusable': {
    reason: 'A prebuilt artifact cannot be read, is damaged, or holds an unsafe entry.',
    remedy: 'Give --artifact the directory or program itself, or pack it again, of plain files and links only.',
    ...USER_FINAL,
  },
  'prebuilt-too-large': {
    reason: 'A prebuilt artifact is larger than its limit, packed or unpacked.',
    remedy: 'Leave out what the service does not need, or raise prebuilt.max_bytes in the binding.',
    ...USER_FINAL,
  },
  'artifact-missing': {
    reason: 'An artifact that the recipe declares does not exist after its steps ran.',
    remedy: 'Correct path and kind of the artifact, or the step that should make it.',
    ...USER_FINAL,
  },
  'artifact-unsafe': {
    reason: 'An artifact holds something that cannot be sealed.',
    remedy: 'Make the steps put only regular files, and links within the artifact, into it.',
    ...USER_FINAL,
  },
  'entry-missing': {
    reason: 'The packaged program is not a file of its artifact, or not executable.',
    remedy: 'Correct the program’s path or cwd in the recipe, or make the file executable.',
    ...USER_FINAL,
  },
  'interpreter-changed': {
    reason: 'The interpreter has changed since planning.',
    remedy: 'Deploy again to plan with the interpreter that is installed now.',
    ...SYSTEM_RETRYABLE,
  },
  'build-export-missing': {
    reason: 'The named build export is missing or incomplete.',
    remedy: 'Export the build again where it was sealed: idunn ladder promote does it.',
    ...USER_FINAL,
  },
  'build-export-altered': {
    reason: 'An imported build differs from what was sealed.',
    remedy: 'Export the build again where it was sealed, and transfer it again.',
    ...USER_FINAL,
  },
  'builder-unknown': {
    reason: 'No builder that the binding admits signed the export of the build.',
    remedy:
      'Add the public key of the fleet that sealed it to source.builders of the binding: idunn key show authority prints it there.',
    ...USER_FINAL,
  },
  'build-unknown': {
    reason: 'The build was neither sealed nor imported here.',
    remedy: 'Promote it from the fleet that sealed it: idunn ladder promote.',
    ...USER_FINAL,
  },
  'grant-withdrawn': {
    reason: 'The binding no longer grants something that the retained release uses.',
    remedy: 'Grant it again, or build the commit under today’s binding with idunn up TARGET --ref COMMIT.',
    ...USER_FINAL,
  },
  'release-missing': {
    reason: 'The sealed release is not installed on this machine.',
    remedy: 'Deploy the revision again with idunn up to seal it again.',
    ...SYSTEM_FINAL,
  },
  'release-altered': {
    reason: 'The installed release is not what was sealed.',
    remedy:
      'Undo the change and run idunn restart, or deploy a new commit. To build the same commit again, run idunn ' +
      'down, remove the release directory, and run idunn up.',
    ...SYSTEM_FINAL,
  },
  'release-files-added': {
    reason: 'An automatic restart found files that were added to the sealed release.',
    remedy:
      'Look whether they hold data that you need. The incident closes when the next command for the target begins.',
    ...USER_FINAL,
  },
  'release-write-failed': {
    reason: 'The stage or the release could not be written.',
    remedy: 'Check the free space and the permissions of the release and cache directories, then deploy again.',
    ...SYSTEM_RETRYABLE,
  },
});
