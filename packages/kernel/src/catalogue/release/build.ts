import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from '../entry.ts';

export const buildErrors = entries({
  'work-aborted': userRetryable({
    reason: 'The work was cancelled before it finished.',
    remedy: 'Run idunn up to start again.',
  }),
  'program-not-admitted': userFinal({
    reason: 'A build step starts a program that the binding does not allow.',
    remedy: 'Have the operator add the program to allowed_programs of the binding.',
  }),
  'device-refused': userFinal({
    reason: 'A device of a runner or a container is missing, or is not a character device in /dev.',
    remedy: 'Name character devices such as /dev/kvm in devices of the binding; a disk would expose all its files.',
  }),
  'capacity-short': userFinal({
    reason: 'The machine has less CPU or free disk space than the recipe needs.',
    remedy:
      'Free disk space, bind the service to a larger machine, or lower [capacity] in the recipe. ' +
      'idunn doctor --disk shows what can be freed.',
  }),
  'driver-cannot-confine': userFinal({
    reason: 'The binding gives a program a network, mounts or devices, and its workload driver cannot do that.',
    remedy: 'Set workload.driver to one that the message names, or remove the field.',
  }),
  'mount-refused': userFinal({
    reason: 'A mount would show Idunn’s own files or a service’s state to a step, or let a service write them.',
    remedy: 'Mount a directory outside the fleet, its directories, and every data or steward’s directory.',
  }),
  'lockfile-missing': userFinal({
    reason: 'The source tree does not hold the lockfile that a runner profile of its recipe names.',
    remedy: 'Commit the lockfile, or correct lockfile of the profile in the recipe.',
  }),
  'step-failed': userRetryable({
    reason: 'A build step failed.',
    remedy: 'Correct what its output names, and deploy again.',
  }),
  'step-not-started': userRetryable({
    reason: 'A build step could not be started.',
    remedy: 'Check the program of the step and its directory, then deploy again.',
  }),
  'step-timed-out': userRetryable({
    reason: 'A build step did not end within its time limit.',
    remedy: 'Raise timeout_ms of the step in the recipe, or make the step faster.',
  }),
  'step-not-ended': systemRetryable({
    reason: 'Idunn killed a step’s processes but could not confirm that they exited.',
    remedy:
      'Look with ps for a process in state D, which waits for a disk or a network file system; then deploy again.',
  }),
  'bubblewrap-missing': userRetryable({
    reason: 'A runner profile is bound to bubblewrap, which is not installed on this machine.',
    remedy: 'Install bubblewrap, for example with apt-get install bubblewrap, or bind another kind of runner.',
  }),
  'sandbox-not-makeable': userRetryable({
    reason: 'This machine cannot make a sandbox.',
    remedy:
      'Install bubblewrap. Allow user namespaces for this user (sysctl user.max_user_namespaces, AppArmor), or run ' +
      'Idunn as root.',
  }),
  'step-output-limit': userRetryable({
    reason: 'A build step wrote more output than its limit.',
    remedy: 'Raise output_limit_bytes of the step if a recipe has it, or make the step quieter.',
  }),
  'step-not-cacheable': userFinal({
    reason: 'A cached step does not keep to the inputs and outputs that it declares.',
    remedy: 'Correct cache.inputs and cache.outputs of the step in the recipe, or remove its cache.',
  }),
  'input-unreachable': systemRetryable({
    reason: 'A pinned input could not be fetched.',
    remedy: 'Check the url of the input from this machine, then deploy again.',
  }),
  'input-digest-mismatch': userFinal({
    reason: 'A pinned input does not have the digest that the recipe pins.',
    remedy: 'Check who changed the file; pin the new sha256 in the recipe only if the change is wanted.',
  }),
  'input-too-large': userFinal({
    reason: 'A pinned input is larger than its limit.',
    remedy: 'Raise max_bytes of the input in the recipe.',
  }),
  'prebuilt-not-admitted': userFinal({
    reason: 'The binding does not allow a prebuilt artifact from this source.',
    remedy: 'Set upload = true, or add the beginning of the URL to urls, under [prebuilt] in the binding.',
  }),
  'prebuilt-missing': userFinal({
    reason: 'The service is never built here, and an artifact of its recipe was not brought.',
    remedy: 'Run idunn up SERVICE --artifact ID=FILE, once for each [[artifact]] of the recipe.',
  }),
  'prebuilt-unusable': userFinal({
    reason: 'A prebuilt artifact cannot be read, is damaged, or holds an unsafe entry.',
    remedy: 'Give --artifact the directory or program itself, or pack it again, of plain files and links only.',
  }),
  'prebuilt-too-large': userFinal({
    reason: 'A prebuilt artifact is larger than its limit, packed or unpacked.',
    remedy: 'Leave out what the service does not need, or raise prebuilt.max_bytes in the binding.',
  }),
  'artifact-missing': userFinal({
    reason: 'An artifact that the recipe declares does not exist after its steps ran.',
    remedy: 'Correct path and kind of the artifact, or the step that should make it.',
  }),
  'artifact-unsafe': userFinal({
    reason: 'An artifact holds something that cannot be part of a release.',
    remedy: 'Make the steps put only regular files, and links within the artifact, into it.',
  }),
  'entry-missing': userFinal({
    reason: 'The packaged program is not a file of its artifact, or not executable.',
    remedy: 'Correct the program’s path or cwd in the recipe, or make the file executable.',
  }),
  'interpreter-changed': systemRetryable({
    reason: 'The interpreter has changed since planning.',
    remedy: 'Deploy again to plan with the interpreter that is installed now.',
  }),
  'build-export-missing': userFinal({
    reason: 'The named build export is missing or incomplete.',
    remedy: 'Export the build again where it was built: idunn ladder promote does it.',
  }),
  'build-export-altered': userFinal({
    reason: 'An imported build has changed since the build.',
    remedy: 'Export the build again where it was built, and transfer it again.',
  }),
  'builder-unknown': userFinal({
    reason: 'No builder that the binding names signed the export of the build.',
    remedy:
      'Add the public key of the fleet that built it to source.builders of the binding: idunn key show authority ' +
      'prints it there.',
  }),
  'build-unknown': userFinal({
    reason: 'The build was neither built nor imported here.',
    remedy: 'Promote it from the fleet that built it: idunn ladder promote.',
  }),
  'build-of-preview': userFinal({
    reason: 'A preview’s build never leaves the preview, because nobody has reviewed its code.',
    remedy: 'Merge the branch, deploy the service itself, and use that build.',
  }),
  'grant-withdrawn': userFinal({
    reason: 'The binding no longer grants something that the retained release uses.',
    remedy: 'Grant it again, or build the commit under today’s binding with idunn up SERVICE --ref COMMIT.',
  }),
  'release-missing': systemFinal({
    reason: 'The release is not installed on this machine.',
    remedy: 'Build the commit again with idunn up.',
  }),
  'release-altered': systemFinal({
    reason: 'The release’s files have changed since the build.',
    remedy:
      'Undo the change and run idunn restart, or deploy a new commit. To build the same commit again, run idunn ' +
      'down, remove the release directory, and run idunn up.',
  }),
  'release-files-added': userFinal({
    reason: 'An automatic restart found files that were added to the release.',
    remedy:
      'Look whether they hold data that you need. The incident closes when the next command for the service begins.',
  }),
  'release-write-failed': systemRetryable({
    reason: 'The build directory or the release could not be written.',
    remedy:
      'Check the free space and the permissions of the release and cache directories, then deploy again. ' +
      'idunn doctor --disk shows what can be freed.',
  }),
});
