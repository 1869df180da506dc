import { entries, systemFinal, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const ladderErrors = entries({
  'ladder-syntax': userFinal({
    reason: 'A ladder file is not valid YAML, or uses a part of YAML that ladders do not.',
    remedy: 'Correct the shown line; idunn ladder check reads the file again.',
  }),
  'ladder-version-unknown': userFinal({
    reason: 'A ladder file is of a version that this program does not read.',
    remedy: 'Set apiVersion: idunn.ladder/v1, or read the file with the version of Idunn that it is for.',
  }),
  'production-unguarded': userFinal({
    reason: 'A slot has the role production and is not guarded.',
    remedy: 'Set guarded: true, or correct the slot’s role.',
  }),
  'slot-ambiguous': userFinal({
    reason: 'A name, namespace or host means more than one slot.',
    remedy: 'Give each slot names, namespaces and hosts of its own.',
  }),
  'ladder-cycle': userFinal({
    reason: 'The promotes_to edges of a ladder form a cycle.',
    remedy: 'Remove one of the shown edges.',
  }),
  'slot-unknown': userFinal({
    reason: 'The reference matches no slot of the ladder.',
    remedy: 'Run idunn ladder show to see every slot with its namespace and hosts.',
  }),
  'hop-skips-rungs': userFinal({
    reason: 'The move skips rungs of the ladder.',
    remedy: 'Move one rung at a time, or repeat the command with --allow-skip to skip the named rungs.',
  }),
  'hop-wrong-direction': userFinal({
    reason: 'The move goes against the ladder: code moves up, data moves down.',
    remedy: 'Run idunn ladder graph to see the directions, and swap the two slots if that is what was meant.',
  }),
  'hop-not-on-ladder': userFinal({
    reason: 'No path in the ladder joins the two slots.',
    remedy: 'Run idunn ladder graph to see the paths, or add the edge to promotes_to.',
  }),
  'hop-same-slot': userFinal({
    reason: 'A move names the same slot twice.',
    remedy: 'Name two different slots; idunn ladder show lists them.',
  }),
  'guard-demotion': userFinal({
    reason: 'A configuration would take the guard from a slot that is guarded in the baseline.',
    remedy:
      'Keep every guarded slot in the ladder file with guarded: true; change the baseline in code if it is wrong.',
  }),
  'guard-key-missing': userFinal({
    reason: 'The slot is guarded, and at least one of its two keys is missing.',
    remedy: 'If the slot is really meant, repeat the command with --allow-guarded and IDUNN_ALLOW_GUARDED=1.',
  }),
  'guard-floor-missing': userFinal({
    reason: 'Only the ladder file guards the slot, so an edit of that file could remove the guard.',
    remedy: 'Keep a copy of the ladder file as its baseline; the refusal shows the command.',
  }),
  'clearance-not-genuine': systemFinal({
    reason: 'An operation got a clearance that the guard did not issue.',
    remedy: 'Ask the guard for a clearance and pass that on as it is.',
  }),
  'clearance-elsewhere': systemFinal({
    reason: 'A clearance was used for the wrong slot.',
    remedy: 'Ask the guard for a clearance of the slot that is to be changed.',
  }),
  'audit-unwritable': systemRetryable({
    reason: 'The audit log could not be written, so the operation did not run.',
    remedy: 'Check the directory and the free space of the audit log, then repeat the command.',
  }),
  'audit-broken': systemFinal({
    reason: 'The last line of the audit log is not a valid entry.',
    remedy: 'Move the log away and keep it for investigation; the next command starts a new one.',
  }),
  'ladder-operation-failed': systemRetryable({
    reason: 'An operation on a slot failed with an unexpected error.',
    remedy: 'Run idunn ladder show to check the slot, then repeat the command.',
  }),
  'generation-exists': userRetryable({
    reason: 'A generation with this name was already made.',
    remedy: 'Repeat the command in the next minute; generations are named after the minute in which they are made.',
  }),
  'generation-foreign': userFinal({
    reason: 'The namespace does not belong to the slot.',
    remedy: 'Run idunn ladder generations to see the namespaces of the slot.',
  }),
  'generation-empty': userFinal({
    reason: 'The generation that would get the host has no running workload.',
    remedy: 'Raise the generation first; idunn ladder generations lists the existing ones.',
  }),
  'generation-live': userFinal({
    reason: 'A host of the slot leads to the namespace that would be put to sleep.',
    remedy: 'Run idunn ladder switch to move the host to another generation first.',
  }),
  'host-owner-unknown': systemRetryable({
    reason: 'Idunn could not read where a host routes to, and ran no step that depends on it.',
    remedy: 'Check the connection to the slot’s platform, then repeat the command.',
  }),
  'host-not-of-slot': userFinal({
    reason: 'The host is not one that the slot lists.',
    remedy: 'Name one of the hosts of the slot, or add the host to the ladder file.',
  }),
  'switch-nowhere': userFinal({
    reason: 'The host already routes to that generation.',
    remedy: 'Name another generation; idunn ladder generations lists them.',
  }),
  'raise-phase-open': userFinal({
    reason: 'The plan contains a raise phase that the calling program must run.',
    remedy: 'Carry the phase out in the program that raises the generation, and run the rest of the plan.',
  }),
  'capture-incomplete': userRetryable({
    reason: 'Not every part of the data was captured or loaded.',
    remedy: 'Read each part’s result, fix the cause, and repeat the command.',
  }),
  'slot-not-quiesced': systemFinal({
    reason: 'Data would be loaded into a slot that is not confirmed as quiesced.',
    remedy: 'Have the application quiesce this slot, and pass on what it answered.',
  }),
  'copy-not-neutralised': systemRetryable({
    reason: 'A copy could not be neutralised, so the slot was not started on it.',
    remedy: 'Fix the cause and load the copy again; start the slot only afterwards.',
  }),
  'staging-refused': userFinal({
    reason: 'A staging environment cannot be added, promoted or filled as it was asked.',
    remedy: 'Follow the reason; docs/guides/ladder.md has the steps.',
  }),
  'bundle-exists': userFinal({
    reason: 'The bundle already exists.',
    remedy: 'Name another bundle, or move the old one and its manifest away.',
  }),
  'bundle-path-unsafe': userFinal({
    reason: 'A path cannot be part of a bundle, or an archive holds one that would leave its directory.',
    remedy: 'Take the named file out of the data, or get the bundle again from where it was sealed.',
  }),
  'bundle-source-changed': userRetryable({
    reason: 'A file changed while it was sealed.',
    remedy: 'Seal a copy that does not change: dump the data into a staging directory first.',
  }),
  'bundle-unreadable': userFinal({
    reason: 'The manifest of a bundle is missing or is not what was written.',
    remedy: 'Get the bundle and its manifest again from where they were sealed.',
  }),
  'bundle-version-unknown': userFinal({
    reason: 'A bundle is of a version that this program does not read.',
    remedy: 'Read it with the version of Idunn that sealed it, or a newer one.',
  }),
  'bundle-corrupt': userFinal({
    reason: 'The bytes of a bundle are not what was sealed.',
    remedy: 'Get the bundle again; to take out what can be read, accept corrupt content explicitly.',
  }),
  'bundle-incomplete': userFinal({
    reason: 'A bundle is intact, but its capture was incomplete.',
    remedy: 'Dump and seal again; to use it as it is, accept an incomplete bundle explicitly.',
  }),
  'bundle-destination-taken': userFinal({
    reason: 'The destination directory already exists.',
    remedy: 'Name a directory that does not exist yet.',
  }),
  'bundle-io-failed': systemRetryable({
    reason: 'A disk read or write of a bundle failed.',
    remedy: 'Check the free space and the permissions of the directories, then repeat the command.',
  }),
  'topology-unreadable': systemFinal({
    reason: 'The input is not a topology that this version can read.',
    remedy: 'Make it with topology() of the version that reads it.',
  }),
  'data-not-reached': systemRetryable({
    reason: 'The data of a slot could not be read or written.',
    remedy: 'Check that the slot is stopped and that its data is there and may be written, then repeat the command.',
  }),
  'data-unusable': userFinal({
    reason: 'The copy of the data cannot be loaded.',
    remedy: 'Unseal the bundle again, or dump and seal again where the data comes from.',
  }),
  'rollout-anchor-unknown': systemRetryable({
    reason: 'Idunn could not read the workload’s current release, which a rollback needs, so it changed nothing.',
    remedy: 'Check the connection to the slot’s platform, then repeat the command.',
  }),
  'cluster-client-missing': userFinal({
    reason: 'The client of Kubernetes is not installed.',
    remedy: 'Install it beside Idunn: npm install @kubernetes/client-node.',
  }),
  'kubeconfig-unusable': userFinal({
    reason: 'The kubeconfig cannot be used.',
    remedy: 'Fix the file, or name a context that it has.',
  }),
  'cluster-unreachable': systemRetryable({
    reason: 'The cluster is unavailable; it may or may not have made the change.',
    remedy: 'Check the workloads, then repeat the command; that is safe.',
  }),
  'cluster-access-refused': userFinal({
    reason: 'The cluster denied this user access.',
    remedy: 'Give the user of the kubeconfig the right that the reason names, then repeat the command.',
  }),
  'cluster-request-refused': userFinal({
    reason: 'The cluster refused the request.',
    remedy: 'Fix the cause in the reason, and repeat the command.',
  }),
  'cluster-conflict': systemRetryable({
    reason: 'Another client kept changing the object during the update.',
    remedy: 'Find out what changes it, then repeat the command.',
  }),
  'cluster-object-absent': userFinal({
    reason: 'The cluster has no such object.',
    remedy: 'Check the namespace and the name, and apply the release first if it was never there.',
  }),
  'cluster-answer-unreadable': systemFinal({
    reason: 'Idunn cannot parse the cluster’s answer.',
    remedy: 'Check that the address is an API server of a version that is supported.',
  }),
  'field-owned-elsewhere': userFinal({
    reason: 'Another manager owns a field that would be set.',
    remedy: 'Change it where it is owned, or take the field over explicitly.',
  }),
  'workload-name-unusable': userFinal({
    reason: 'The name does not identify one workload and one container.',
    remedy: 'Write KIND/NAME, and KIND/NAME#CONTAINER where a pod has several containers.',
  }),
  'workload-never-sleeps': userFinal({
    reason: 'A daemon set cannot be scaled to zero, so its namespace cannot be put to sleep.',
    remedy: 'Move the daemon set to a namespace of its own.',
  }),
  'scale-not-reached': systemRetryable({
    reason: 'A workload did not reach the wanted number of replicas in time.',
    remedy: 'Check its pods and events, then repeat the command.',
  }),
  'manifest-unusable': userFinal({
    reason: 'A manifest is not an object of the namespace that can be applied.',
    remedy: 'Fix the manifest; apply what belongs to the whole cluster by hand.',
  }),
  'chart-not-rendered': userFinal({
    reason: 'Idunn does not render charts.',
    remedy: 'Render the chart where it is owned, and pass the manifests.',
  }),
  'source-not-for-cluster': userFinal({
    reason: 'A build of a fleet cannot be applied to a cluster.',
    remedy: 'Pass manifests whose images carry the build.',
  }),
  'ladder-file-unreadable': userFinal({
    reason: 'A file of the ladder cannot be read.',
    remedy: 'Name the ladder file with --ladder and the places file with --places, or make them.',
  }),
  'ladder-not-named': userFinal({
    reason: 'The fleet names no ladder for the daemon to show.',
    remedy:
      'Add a [ladder] table with file = "ladder.yaml" to fleet.toml; docs/guides/ladder-files.md describes the file.',
  }),
  'ladder-not-read': systemFinal({
    reason: 'The command that reads the ladder for the daemon gave no answer.',
    remedy: 'Run idunn ladder graph --observe as the daemon’s user to see why.',
  }),
  'place-missing': userFinal({
    reason: 'The slot’s platform or data location is not configured.',
    remedy: 'Add it to the places file; docs/guides/ladder-files.md describes it.',
  }),
  'data-shared': userFinal({
    reason: 'Two slots share a data location, so a copy would overwrite its source.',
    remedy: 'Give each slot a database or directory of its own; .incoming and .previous beside it belong to it.',
  }),
  'discard-not-confirmed': userFinal({
    reason: 'Loading the copy would lose data, and the loss was not confirmed.',
    remedy: 'Compare both slots; to replace the data anyway, add --confirm with the name of the slot.',
  }),
  'release-absent': userFinal({
    reason: 'The workload does not run where it would be promoted from.',
    remedy: 'Name another workload, or the release with --release.',
  }),
  'fleet-refused': userFinal({
    reason: 'The fleet’s daemon refused the request.',
    remedy: 'The reason names its own code; docs/reference/errors.md has its remedy.',
  }),
  'source-not-for-fleet': userFinal({
    reason: 'A fleet takes builds by their digest, each for one target.',
    remedy: 'Name the target with --workload; manifests and images are for clusters.',
  }),
});
